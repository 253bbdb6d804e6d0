using System.Net;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>One request, however large, does not stop a cluster.</summary>
public sealed class OversizeTests
{
    private const int TagBytes = 65 << 20;

    [Fact]
    public async Task Oversized_registration_is_rejected_and_the_cluster_stays_available()
    {
        using ServerGroup group = await ServerGroup.FoundAsync(3);
        Agent leader = await group.AgreesAsync(3);
        foreach (Agent via in (Agent[])[leader, group.Follower(leader)])
        {
            AgentResponse response = await via.Api.Send(HttpMethod.Put, "/v1/catalog/register", new Registration());
            Assert.True(response.Status >= 400, $"{response.Status} {response.Text}");
            Assert.Contains("too large", response.Text, StringComparison.Ordinal);
            await ServerGroup.PutAsync(via, "after", via.Name);
            await group.HaveAsync("after", via.Name);
        }
    }

    /// <summary>A service registration with one huge tag, generated while it is sent.</summary>
    private sealed class Registration : HttpContent
    {
        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            await stream.WriteAsync("{\"Node\":\"n\",\"Address\":\"10.0.0.1\",\"Service\":{\"Service\":\"w\",\"Tags\":[\""u8.ToArray());
            byte[] piece = new byte[1 << 20];
            piece.AsSpan().Fill((byte)'x');
            for (int left = TagBytes; left > 0; left -= piece.Length) await stream.WriteAsync(piece);
            await stream.WriteAsync("\"]}}"u8.ToArray());
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
