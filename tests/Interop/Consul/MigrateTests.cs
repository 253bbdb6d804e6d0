using System.Security.Cryptography;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests;

/// <summary>Moves a real Consul server with <c>migrate</c>. Its gossip key and agent token exist only in its data directory.</summary>
public sealed class MigrateTests
{
    private const string Token = "11111111-2222-3333-4444-555555555555";
    private const string FirstKey = "AAECAwQFBgcICQoLDA0ODw==";
    private const string RotatedKey = "EBESExQVFhcYGRobHB0eHw==";

    private static readonly string[] s_flags =
    [
        $"-encrypt={FirstKey}", "-retry-interval=1s", "-hcl=performance { leave_drain_time = \"10ms\" }",
        "-hcl=acl { enabled = true default_policy = \"deny\" enable_token_persistence = true }",
    ];

    [PeerFact(ConsulAgent.Name)]
    public async Task Server_keeps_its_node_id_token_keyring_and_services()
    {
        using ConsulAgent leader = await ConsulAgent.StartAsync(
            "leader", [.. s_flags, "-server", "-bootstrap", $"-hcl=acl {{ tokens {{ master = \"{Token}\" }} }}"]);
        string[] flags = [.. s_flags, $"-retry-join={leader.LanAddress}"];
        using ConsulAgent old = await ConsulAgent.StartAsync("moved", [.. flags, "-server"]);
        await Until.True(async () => (await old.Api.Put($"/v1/agent/token/agent?token={Token}", $$"""{"Token":"{{Token}}"}""")).Status == 200);
        await RunAsync(old.HttpAddress, "services", "register", "-name=web");
        foreach (string change in (string[])[$"-install={RotatedKey}", $"-use={RotatedKey}", $"-remove={FirstKey}"])
            await RunAsync(leader.HttpAddress, "keyring", change);
        Assert.Contains("Moved: 0 of 2 servers", (await StatusAsync(leader)).Out);
        Assert.Contains("has not left", await RunAsync("", "migrate", "check", "-hcl=bind_addr=\"127.0.0.1\"", $"-data-dir={old.DataDir}"));
        await RunAsync(old.HttpAddress, "leave");
        await Until.True(() => old.Output.Contains("Exit code"));
        old.Kill();

        string[] before = HashFiles(old.DataDir);
        string data = Path.Combine(Leftovers.NewFolder("migrate"), "data");
        string report = await RunAsync("", "migrate", "check", "-hcl=bind_addr=\"127.0.0.1\"", $"-data-dir={old.DataDir}", $"-copy-to={data}");
        Assert.DoesNotContain("has not left", report);
        Assert.Equal(before, HashFiles(old.DataDir));

        using Agent moved = await Agent.StartAsync(new AgentOptions
        {
            Server = false,
            Flags = [.. flags, "-server", "-node=moved", "-bind=127.0.0.1", $"-data-dir={data}"],
        });
        string id = await File.ReadAllTextAsync(Path.Combine(old.DataDir, "node-id"));
        await Until.True(async () => (await leader.Api.Get($"/v1/catalog/service/web?token={Token}")).Text.Contains(id, StringComparison.Ordinal));
        // The node's own sync needs the agent token.
        await Until.True(() => moved.Output.Contains("Synced node info"));
        CommandResult status = await StatusAsync(leader);
        Assert.Equal(2, status.Exit);
        Assert.Matches(@"leader +Consul +1\.", status.Out);
        Assert.Contains("Moved: 1 of 2 servers", status.Out);
    }

    private static Task<CommandResult> StatusAsync(ConsulAgent agent) =>
        CommandResult.Create(["migrate", "status", $"-http-addr={agent.HttpAddress}", $"-token={Token}"]);

    private static async Task<string> RunAsync(string address, params string[] words)
    {
        CommandResult result = await CommandResult.Create(words, new() { ["CONSUL_HTTP_ADDR"] = address, ["CONSUL_HTTP_TOKEN"] = Token });
        Assert.True(result.Exit == 0, result.Out + result.Error);
        return result.Out;
    }

    private static string[] HashFiles(string directory) =>
    [
        .. Directory.GetFiles(directory, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
            .Select(static path => $"{path} {Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(path)))}"),
    ];
}
