using System.Net;
using System.Net.Sockets;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Datagrams;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Net.Tests.Datagrams;

/// <summary>
/// A multihomed host must reply from the address that received the request, because clients drop replies from any other address.
/// </summary>
public sealed class LocalAddressTests
{
    [Theory]
    [InlineData("0.0.0.0")]
    [InlineData("::")]
    public async Task Reply_is_sent_from_the_request_destination_address(string any)
    {
        var options = new DatagramOptions { LocalEndPoint = new IPEndPoint(IPAddress.Parse(any), 0), ReportsLocalAddress = true };
        using IDatagramEndpoint endpoint = DatagramEndpoint.Bind(options, NullLogger.Instance);
        using var questions = new DatagramBatch(PinnedBlockPool.Small, 4, 100);
        using var responses = new DatagramBatch(PinnedBlockPool.Small, 4, 100);
        for (int round = 0; round < 3; round++)
        {
            var requested = IPAddress.Parse($"127.0.0.{round + 3}");
            using var client = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
            await client.ConnectAsync(requested, endpoint.LocalEndPoint.Port);
            await client.SendAsync(new byte[] { 1 });
            Assert.Equal(1, await DatagramFixture.ReceiveAsync(endpoint, questions));
            Datagram question = questions[0];
            Assert.Equal(requested, question.Local.ToIPAddress());

            responses.Clear();
            responses.Append(question.Address, 5, question.Local);
            Assert.Equal(1, await endpoint.SendAsync(responses));
            Assert.Equal(DatagramStatus.Sent, endpoint.Send(question.Address, new byte[7], question.Local));
            using var deadline = new CancellationTokenSource(DatagramFixture.Deadline);
            byte[] response = new byte[100];
            Assert.Equal(5, await client.ReceiveAsync(response, deadline.Token));
            Assert.Equal(7, await client.ReceiveAsync(response, deadline.Token));
        }
    }
}
