using Consul.Fast.Interop.Tests.Programs;

namespace Consul.Fast.Interop.Tests.Proxyless;

/// <summary>Each test has its own cluster, because it stops the server, and waits for a rate-limited log line.</summary>
public sealed class ProxylessOutageTests : IDisposable
{
    private readonly ProxylessCluster _mesh = new();

    public void Dispose() => _mesh.Dispose();

    /// <summary>The down policy denies the token at first, and an agent watches fewer than 20 denied names.</summary>
    [PeerTheory(GrpcClient.Node)]
    [MemberData(nameof(ProxylessTests.Libraries), MemberType = typeof(ProxylessTests))]
    public async Task Calls_continue_while_the_agent_restarts_without_a_server(string library)
    {
        GrpcClient client = await _mesh.ConnectAsync(library);
        string[] targets = [.. Enumerable.Range(1, 20).Select(static port => $"web:{port}")];
        await _mesh.RegisterAsync("web", "a");
        foreach (string target in targets) await client.WaitForAsync(target, "a");

        (RunningProgram agent, RunningProgram server) = (_mesh.Cluster.Client.Program, _mesh.Cluster.Servers[0].Program);
        await agent.StopAsync();
        await _mesh.RegisterAsync("web", "b");
        await server.StopAsync();
        agent.Restart();
        await _mesh.Cluster.WaitAsync(
            () => Task.FromResult(agent.Log.Contains("failed to load data for xDS", StringComparison.Ordinal)), "the client's stream");
        server.Restart();
        await _mesh.Cluster.WaitAsync(
            async () =>
            {
                string[][] results = await Task.WhenAll(targets.Select(target => client.CallAsync(target, 10)));
                Assert.All(results.SelectMany(static calls => calls), static result => Assert.Matches("^[ab]$", result));
                return results.All(static calls => calls.Contains("b"));
            },
            "the instance that was registered during the restart");
    }
}
