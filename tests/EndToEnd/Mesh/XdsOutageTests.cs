using Consul.Fast.Tests.Harness;
using static Consul.Fast.EndToEnd.Tests.DeltaXdsTests;

namespace Consul.Fast.EndToEnd.Tests;

public sealed class XdsOutageTests(SecuredMesh mesh) : IClassFixture<SecuredMesh>
{
    [Fact]
    public async Task Endpoints_outlast_a_server_outage_and_shutdown_ends_the_streams()
    {
        using DeltaClient proxy = await StartAsync(mesh, "web");
        await mesh.Server.KillAsync();
        Assert.Equal(500, (await mesh.Client.Api.Get("/v1/status/leader")).Status);

        // A response to this subscription shows what the agent serves during the outage.
        proxy.Send(DeltaClient.Endpoints, [.. proxy[DeltaClient.Endpoints].Keys]);
        int before = proxy.Updates.Count;
        await proxy.FollowAsync(() => proxy.Updates.Count > before);

        await mesh.Server.RestartAsync();
        await ClosedCluster.WritesAsync(mesh.Client.Api, mesh.Client.Output);
        await mesh.AddEndpointAsync("web", 2);
        await proxy.FollowAsync(() => GetPorts(proxy) is [1, 2]);
        Assert.Empty(proxy.Updates.SelectMany(static update => update.Removed));
        Assert.All(
            proxy.Updates.Where(static update => update.Type == DeltaClient.Endpoints),
            static update => Assert.Contains(1, DeltaClient.GetPorts(update.Resources.Single())));

        mesh.Client.Send(Signal.Interrupt);
        Assert.Equal(0, await mesh.Client.WaitForExit());
        await Assert.ThrowsAnyAsync<IOException>(proxy.FollowToEndAsync);
    }
}
