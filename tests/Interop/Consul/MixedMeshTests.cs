using System.Formats.Tar;
using System.IO.Compression;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Tests.State;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests;

/// <summary>
/// Writes service mesh state through a Consul leader while Consul.Fast servers follow, install snapshots, restart and become leader.
/// </summary>
public sealed class MixedMeshTests
{
    private static readonly TimeSpan s_deadline = TimeSpan.FromSeconds(60);

    /// <summary>Record types that are identical on all servers of an idle cluster. Coordinates keep changing.</summary>
    private static readonly CommandType[] s_compared =
    [
        CommandType.Intention, CommandType.ConnectCa, CommandType.ConnectCaProviderState, CommandType.ConnectCaConfig,
        CommandType.ConfigEntry, CommandType.FederationState, CommandType.SystemMetadata, CommandType.Index,
    ];

    /// <summary>Config entries, in dependency order.</summary>
    private static readonly string[] s_entries =
    [
        """{"Kind":"proxy-defaults","Name":"global","Config":{"protocol":"http","local_connect_timeout_ms":3000,"deep":{"list":[1,"a",true]}}}""",
        """{"Kind":"service-defaults","Name":"web","Protocol":"http","UpstreamConfig":{"Defaults":{"Limits":{"MaxConnections":0}}}}""",
        """{"Kind":"service-defaults","Name":"db","Protocol":"tcp"}""",
        """{"Kind":"service-resolver","Name":"web","DefaultSubset":"v1","Subsets":{"v1":{"Filter":"Service.Meta.v == 1"},"v2":{}}}""",
        """{"Kind":"service-splitter","Name":"web","Splits":[{"Weight":33.33,"ServiceSubset":"v1"},{"Weight":66.67,"ServiceSubset":"v2"}]}""",
        """{"Kind":"service-router","Name":"web","Routes":[{"Match":{"HTTP":{"PathPrefix":"/api"}},"Destination":{"ServiceSubset":"v2"}}]}""",
        """{"Kind":"ingress-gateway","Name":"in","Listeners":[{"Port":80,"Protocol":"http","Services":[{"Name":"*"}]}]}""",
        """{"Kind":"terminating-gateway","Name":"out","Services":[{"Name":"db"},{"Name":"*","CAFile":"/ca"}]}""",
        """{"Kind":"service-intentions","Name":"api","Sources":[{"Name":"web","Permissions":[{"Action":"allow","HTTP":{"PathExact":"/"}}]}]}""",
        """{"Kind":"mesh","TransparentProxy":{"MeshDestinationsOnly":true}}""",
    ];

    [PeerFact(ConsulAgent.Name)]
    public async Task Mesh_state_survives_replication_snapshots_and_failover()
    {
        List<MixedServer> servers = [];
        try
        {
            servers.Add(MixedServer.Launch("real", ours: false, join: null, multiplier: 1, "-hcl=connect{enabled=true}"));
            servers.Add(MixedServer.Launch("first", ours: true, servers[0].LanAddress, multiplier: 3));
            servers.Add(MixedServer.Launch("second", ours: true, servers[0].LanAddress, multiplier: 3));
            await PassAsync(servers);
        }
        catch (Exception ex) when (ex is TimeoutException)
        {
            throw new InvalidOperationException(string.Join("\n\n", servers.Select(static s => $"=== {s.Name}\n{s.Output}")), ex);
        }
        finally
        {
            foreach (MixedServer server in servers) server.Dispose();
        }
    }

    private static async Task PassAsync(List<MixedServer> servers)
    {
        MixedServer real = servers[0];
        await Until.True(
            async () =>
            {
                MixedServer first = await MixedClusterTests.LeaderAsync(servers);
                // The Consul server's shorter timeouts make it likely, but not certain, to win the election.
                if (!first.IsOurs) return true;
                string? id = (await real.Api.Get("/v1/agent/self")).Json.GetProperty("Config").GetProperty("NodeID").GetString();
                await first.Api.Send(HttpMethod.Post, $"/v1/operator/raft/transfer-leader?id={id}", []);
                return false;
            },
            "the real server leads",
            s_deadline);
        await Until.True(async () => (await real.QueryAsync("/v1/connect/ca/roots")).Contains("\"Active\":true", StringComparison.Ordinal), "roots", s_deadline);
        foreach (string entry in s_entries) await PutAsync(real, "/v1/config", entry);
        await WriteMeshAsync(real, "one");
        await SameAsync(servers);

        // One server restarts from its own log and snapshots; the other installs a snapshot from the Consul leader.
        await servers[1].KillAsync();
        servers[1].Restart(wiped: false);
        await SameAsync(servers);

        // A dead server loses its vote, and the leader needs one vote besides its own.
        await MixedClusterTests.AllVoteAsync(servers);
        await servers[2].KillAsync();
        await WriteMeshAsync(real, "two");
        servers[2].Restart(wiped: true);
        await servers[2].UntilProvenAsync();
        await SameAsync(servers);

        // A Consul.Fast server becomes leader and sends the Consul server a snapshot.
        await MixedClusterTests.AllVoteAsync(servers);
        await real.KillAsync();
        MixedServer leader = await MixedClusterTests.LeaderAsync(servers);
        Assert.True(leader.IsOurs);
        await MixedClusterTests.WriteManyAsync(leader, "ours-lead");
        real.Restart(wiped: true);
        await SameAsync(servers);
    }

    /// <summary>Writes each kind of mesh change through a Consul leader. The state machine rejects some of them.</summary>
    private static async Task WriteMeshAsync(MixedServer real, string name)
    {
        await PutAsync(real, "/v1/agent/service/register", $$$$$$"""
            {"Name":"{{{{{{name}}}}}}","Port":80,"Connect":{"SidecarService":{"Proxy":{"Upstreams":[{"DestinationName":"web","LocalBindPort":9191}]}}}}
            """);
        await PutAsync(real, $"/v1/connect/intentions/exact?source={name}&destination=web", """{"Action":"allow"}""");
        await PutAsync(real, $"/v1/connect/intentions/exact?source=*&destination={name}", """{"Action":"deny"}""");
        AgentResponse old = await real.Api.Send(HttpMethod.Post, "/v1/connect/intentions", Utf8($$"""
            {"SourceName":"web","DestinationName":"{{name}}-old","SourceType":"consul","Action":"allow"}
            """));
        Assert.Contains("\"ID\"", old.Expect(200).Text);
        Assert.Equal(500, (await real.Api.Put("/v1/config", """{"Kind":"service-splitter","Name":"db","Splits":[{"Weight":100}]}""")).Status);
        Assert.Equal(500, (await real.Api.Delete("/v1/config/service-resolver/web")).Status);
        // Use another service name: Consul 1.10.8 does not respond for a leaf certificate that a sidecar is waiting for.
        (await real.Api.Get($"/v1/agent/connect/ca/leaf/{name}-native")).Expect(200);
        // Changing the key type rotates the root certificate.
        await PutAsync(real, "/v1/connect/ca/configuration", $$$"""
            {"Provider":"consul","Config":{"LeafCertTTL":"{{{(name == "one" ? 24 : 36)}}}h","PrivateKeyType":"rsa","PrivateKeyBits":2048}}
            """);
        await MixedClusterTests.WriteManyAsync(real, $"after/{name}");
    }

    private static Task PutAsync(MixedServer server, string path, string body) =>
        Until.True(() => server.PutAsync(path, body), $"{server.Name} takes {body}", s_deadline);

    /// <summary>Waits until the snapshots that the servers take of their local state contain the same records.</summary>
    private static async Task SameAsync(List<MixedServer> servers)
    {
        var seen = new List<string[]>();
        try
        {
            await Until.True(
                async () =>
                {
                    seen.Clear();
                    foreach (MixedServer server in servers) seen.Add(await RecordsAsync(server));
                    return seen[0].Length > 0 && seen.TrueForAll(records => records.SequenceEqual(seen[0]));
                },
                "the same records",
                s_deadline);
        }
        catch (TimeoutException ex)
        {
            IEnumerable<string> differing = seen.SelectMany(records => records.Except(seen[0]).Concat(seen[0].Except(records)));
            throw new TimeoutException($"{ex.Message}\n{string.Join('\n', differing.Take(20))}");
        }
    }

    private static async Task<string[]> RecordsAsync(MixedServer server)
    {
        if (await server.FetchAsync("/v1/snapshot?stale") is not { } archive) return [];
        using var tar = new TarReader(new GZipStream(new MemoryStream(archive), CompressionMode.Decompress));
        while (tar.GetNextEntry() is { } member)
        {
            if (member.Name != "state.bin") continue;
            using var state = new MemoryStream();
            member.DataStream!.CopyTo(state);
            return
            [
                .. from record in StateStreamText.Format(state.ToArray())
                   where s_compared.Contains(record.Type) && !record.Text.Contains("\"coordinates\"", StringComparison.Ordinal)
                   select $"{record.Type} {record.Text}",
            ];
        }

        return [];
    }

    private static byte[] Utf8(string text) => System.Text.Encoding.UTF8.GetBytes(text);
}
