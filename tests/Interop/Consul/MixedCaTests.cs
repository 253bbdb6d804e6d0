using System.Diagnostics;
using Consul.Fast.EndToEnd.Tests;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests;

/// <summary>
/// Tests one Connect CA while leadership alternates between Consul and Consul.Fast. Under each leader, a built-in proxy of each
/// implementation gets a certificate and connects to the other implementation's proxy, whose certificate was issued under the previous
/// leader.
/// </summary>
public sealed class MixedCaTests : IDisposable
{
    private const string Mesh = AgentOptions.RelaxedGossipFlag + " connect { enabled = true } autopilot { cleanup_dead_servers = false }";

    private static readonly TimeSpan s_deadline = TimeSpan.FromSeconds(60);

    private readonly List<MixedServer> _servers = [];
    private readonly List<MixedServer> _clients = [];
    private readonly List<(Process Process, ProcessOutput Output)> _proxies = [];

    [PeerFact(ConsulAgent.Name)]
    public async Task Certificates_signed_by_either_kind_are_accepted_by_the_other()
    {
        _servers.Add(MixedServer.Launch("real", ours: false, join: null, multiplier: 1, Mesh));
        _servers.Add(MixedServer.Launch("first", ours: true, _servers[0].LanAddress, multiplier: 3, Mesh));
        _servers.Add(MixedServer.Launch("second", ours: true, _servers[0].LanAddress, multiplier: 3, Mesh));
        foreach (bool ours in (bool[])[true, false])
            _clients.Add(MixedServer.LaunchWith(ours ? "ours" : "theirs", ours, Mesh, $"-retry-join={_servers[0].LanAddress}", "-retry-interval=1s"));
        try
        {
            await RoundAsync(0, oursLeads: false);
            MixedServer leader = await RoundAsync(1, oursLeads: true);
            // Rotate, so that the Consul leader signs with a root created by ours, just as ours signed with Consul's root.
            await ClosedCluster.RotateAsync(leader.Api);
            leader = await RoundAsync(2, oursLeads: false);
            Assert.Equal(2, (await leader.Api.Get("/v1/connect/ca/roots")).Json.GetProperty("Roots").GetArrayLength());
        }
        catch (TimeoutException ex)
        {
            IEnumerable<string> logs = _servers.Concat(_clients).Select(static agent => agent.Output).Concat(_proxies.Select(static proxy => proxy.Output.Text));
            throw new InvalidOperationException(string.Join("\n===\n", logs), ex);
        }
    }

    public void Dispose()
    {
        foreach ((Process process, _) in _proxies)
        {
            process.Kill();
            process.WaitForExit();
            process.Dispose();
        }

        foreach (MixedServer agent in _servers.Concat(_clients)) agent.Dispose();
    }

    private async Task<MixedServer> RoundAsync(int round, bool oursLeads)
    {
        MixedServer leader = await ElectAsync(oursLeads);
        foreach (MixedServer client in _clients)
        {
            MixedServer other = _clients.Single(one => one != client);
            int upstream = await StartProxyAsync(client, $"{client.Name}-{round}", round == 0 ? "nobody" : $"{other.Name}-{round - 1}");
            if (round > 0) await Until.True(() => ReachesAsync(upstream, other.Name), $"{client.Name} calls {other.Name} in round {round}", s_deadline);
        }

        return leader;
    }

    /// <summary>Kills leaders until a server of the requested implementation wins the election.</summary>
    private async Task<MixedServer> ElectAsync(bool ours)
    {
        for (int election = 0; election < 10; election++)
        {
            await MixedClusterTests.AllVoteAsync(_servers);
            MixedServer leader = await MixedClusterTests.LeaderAsync(_servers);
            if (leader.IsOurs == ours) return leader;
            await leader.KillAsync();
            await MixedClusterTests.LeaderAsync(_servers);
            leader.Restart(wiped: false);
        }

        throw new TimeoutException("The other kind won every election.");
    }

    /// <summary>Starts a proxy whose local service is its agent's HTTP API.</summary>
    /// <returns>The local port of the proxy's upstream.</returns>
    private async Task<int> StartProxyAsync(MixedServer client, string service, string calls)
    {
        int upstream = Ports.Free(), port = Ports.Free();
        // Register in the catalog, because the agent would also fetch the certificate and Consul 1.10.8 blocks the second request for it.
        string registration = $$"""
            {"Node":"proxies","Address":"127.0.0.1",
             "Service":{"Kind":"connect-proxy","Service":"{{service}}-proxy","Port":{{port}},"Proxy":{"DestinationServiceName":"{{service}}"} } }
            """;
        await Until.True(() => client.PutAsync("/v1/catalog/register", registration), $"{service} in the catalog", s_deadline);
        string[] words =
        [
            "connect", "proxy", $"-http-addr={client.HttpAddress}", $"-service={service}", $"-service-addr={client.HttpAddress}",
            $"-listen=127.0.0.1:{port}", $"-upstream={calls}:{upstream}",
        ];
        Process process = Process.Start(new ProcessStartInfo(client.IsOurs ? ProgramFile.FullPath : ConsulAgent.Program!, words)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        Leftovers.NoteProcess(Leftovers.NewFolder(service), process.Id);
        var output = new ProcessOutput(process);
        _proxies.Add((process, output));
        await Until.True(() => output.Contains("ready to serve"), $"a certificate of {service}", s_deadline);
        return upstream;
    }

    private static async Task<bool> ReachesAsync(int port, string node)
    {
        using var api = new Api($"http://127.0.0.1:{port}");
        try
        {
            return (await api.Get("/v1/agent/self")).Json.GetProperty("Config").GetProperty("NodeName").GetString() == node;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
