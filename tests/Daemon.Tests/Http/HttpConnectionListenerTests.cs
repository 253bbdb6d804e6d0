using System.Net;
using System.Net.Sockets;
using Consul.Fast.Daemon.Http;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Http;

public sealed class HttpConnectionListenerTests
{
    private static readonly TimeSpan Deadline = Until.Deadline;

    [Fact]
    public async Task Connections_reset_in_the_backlog_do_not_block_the_next()
    {
        await using IConnectionListener listener = await ListenAsync();
        for (int i = 0; i < 100; i++)
        {
            Socket closed = await ConnectAsync(listener);
            closed.LingerState = new LingerOption(true, 0);
            closed.Dispose();
        }

        using Socket client = await ConnectAsync(listener);
        await client.SendAsync("hello"u8.ToArray());
        while (true)
        {
            await using ConnectionContext? accepted = await listener.AcceptAsync().AsTask().WaitAsync(Deadline);
            if (!client.LocalEndPoint!.Equals(accepted!.RemoteEndPoint)) continue;
            System.IO.Pipelines.ReadResult read = await accepted.Transport.Input.ReadAsync();
            Assert.Equal(5, read.Buffer.Length);
            break;
        }
    }

    [Fact]
    public async Task Unbind_completes_a_pending_accept()
    {
        await using IConnectionListener listener = await ListenAsync();
        Task<ConnectionContext?> accepting = listener.AcceptAsync().AsTask();
        await listener.UnbindAsync();
        Assert.Null(await accepting.WaitAsync(Deadline));
        Assert.Null(await listener.AcceptAsync().AsTask().WaitAsync(Deadline));
    }

    [Fact]
    public async Task Address_in_use_throws_the_specific_exception()
    {
        await using IConnectionListener listener = await ListenAsync();
        var factory = new HttpListenerFactory(NullLogger.Instance);
        await Assert.ThrowsAsync<AddressInUseException>(() => factory.BindAsync(listener.EndPoint).AsTask());
    }

    private static async Task<IConnectionListener> ListenAsync() =>
        await new HttpListenerFactory(NullLogger.Instance).BindAsync(new IPEndPoint(IPAddress.Loopback, 0));

    private static async Task<Socket> ConnectAsync(IConnectionListener listener)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(listener.EndPoint);
        return socket;
    }
}
