using System.Net;
using Consul.Fast.Interop.Tests.Dns;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests;

public sealed class StreamProxyTests(SharedAgent shared) : IClassFixture<SharedAgent>
{
    [PeerFact(DnsProgram.HaProxy)]
    public async Task Events_pass_through_HaProxy_with_compression()
    {
        Agent agent = shared.Agent;
        int port = Ports.Free();
        string file = Path.Combine(agent.Folder, "haproxy.cfg");
        await File.WriteAllTextAsync(file, $"""
            listen consul
                mode http
                timeout connect 5s
                timeout client 60s
                timeout server 60s
                bind 127.0.0.1:{port}
                compression algo gzip
                server agent {agent.HttpAddress}

            """);
        using DnsProgram haproxy = DnsProgram.Start(DnsProgram.HaProxy, agent.Folder, "-f", file, "-db");
        using var proxied = new Api($"http://127.0.0.1:{port}");
        await Until.True(proxied.HasLeader, "HAProxy listens");
        using var http = new HttpClient(
            new SocketsHttpHandler { UseProxy = false, MaxResponseDrainSize = 0, AutomaticDecompression = DecompressionMethods.GZip });
        using SseClient stream = await SseClient.OpenAsync(http, $"http://127.0.0.1:{port}/v1/stream/kv/flags/?recurse");
        await stream.ExpectAsync("resync");
        for (int i = 0; i < 6; i++)
        {
            (await agent.Api.Put($"/v1/kv/flags/key{i}", "on")).Expect(200);
            // The next keep-alive comment would release an event that the proxy holds back.
            await stream.ExpectAsync("change").WaitAsync(TimeSpan.FromSeconds(10));
        }
    }
}
