using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests;

/// <summary>Tests that a real Consul server restores our ordinary snapshots.</summary>
public sealed class SnapshotTests
{
    [PeerFact(ConsulAgent.Name)]
    public async Task Their_server_restores_a_new_cluster_that_uses_no_newer_feature()
    {
        string data = Path.Combine(Leftovers.NewFolder("ours"), "data");
        using Agent ours = await Agent.StartAsync(new AgentOptions { Flags = ["-hcl=connect { enabled = true }"] });
        using Agent client = await Agent.StartAsync(new AgentOptions
        {
            NodeName = "client",
            Server = false,
            DataDir = data,
            Flags = ["-node=client", "-bind=127.0.0.1", "-client=127.0.0.1", $"-data-dir={data}", $"-retry-join={ours.LanAddress}"],
        });
        await Until.True(async () =>
        {
            (await client.Api.Put("/v1/kv/key", "value")).Expect(200);
            return (await ours.Api.Get("/v1/agent/metrics")).Text.Contains("write_results.automatic", StringComparison.Ordinal);
        }, "our server retains the result of a write");
        (await client.Api.Put("/v1/agent/service/register", """{"Name":"web","Port":80,"Connect":{"SidecarService":{}}}""")).Expect(200);
        await Until.True(async () => (await ours.Api.Get("/v1/catalog/connect/web")).Json.GetArrayLength() == 1, "the sidecar is registered");
        byte[] archive = (await client.Api.Get("/v1/snapshot")).Expect(200).Body;

        using ConsulAgent theirs = await ConsulAgent.StartAsync("theirs", "-server", "-bootstrap");
        await Until.True(async () => (await theirs.Api.Put("/v1/kv/key", "other")).Status == 200, "their server leads");
        (await theirs.Api.Put("/v1/snapshot", archive)).Expect(200);
        Assert.Equal("value", (await theirs.Api.Get("/v1/kv/key?raw")).Expect(200).Text);
        Assert.Contains("web-sidecar-proxy", (await theirs.Api.Get("/v1/catalog/services")).Expect(200).Text, StringComparison.Ordinal);
    }
}
