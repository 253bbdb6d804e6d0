using System.Text.Json;
using Consul.Fast.Daemon.Tests.Newer;
using Consul.Fast.Daemon.Tests.Server;

namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary>Tests <c>migrate check</c> and <c>migrate status</c>. The interoperability tests use the files of a real Consul.</summary>
public sealed class MigrateCommandTests : IDisposable
{
    private const string NodeId = "82161e1c-f6ee-10f4-4995-173320092809";
    private const string Key = "AAECAwQFBgcICQoLDA0ODw==";
    private const string Token = "aaaaaaaa-0000-4000-8000-00000000000a";
    private const string Server = $$"""server = true retry_join = ["10.0.0.2"] encrypt = "{{Key}}" acl { enable_token_persistence = true }""";

    private readonly string _folder = Directory.CreateTempSubdirectory("consul-fast-migrate-").FullName;

    public MigrateCommandTests()
    {
        Write("old/node-id", NodeId);
        Write("old/acl-tokens.json", $$"""{"agent":"{{Token}}"}""");
        Write("old/serf/local.keyring", $"""["{Key}"]""");
        Write("old/serf/local.snapshot", "alive: s2 10.0.0.2:8301\nleave\nclock: 4\n");
        Write("old/services/1234", "{}");
        Write("old/services/1234-5678.tmp", "{");
        Write("old/raft/raft.db", "");
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Check_copies_the_identity_but_no_raft_data()
    {
        string[] before = Describe("old");
        CliRun run = await CheckAsync(Server, "new");
        Assert.Equal((0, ""), (run.Exit, run.Error));
        Assert.Contains("Copied 4 of 4 files", run.Out, StringComparison.Ordinal);
        Assert.All([Key, Token, "has not left"], text => Assert.DoesNotContain(text, run.Out, StringComparison.Ordinal));
        Assert.Equal(["acl-tokens.json", "node-id", "serf/local.keyring", "services/1234"], Describe("new").Select(static line => line.Split(' ')[0]));
        Assert.Empty(Describe("new").Except(before));
        Assert.Equal(before, Describe("old"));
        Assert.Contains("Copied 0 of 4 files", (await CheckAsync(Server, "new")).Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("used", "node-id already exists with other content")]
    [InlineData("old", "must be outside")]
    [InlineData("old/new", "must be outside")]
    [InlineData("link/new", "must be outside")]
    public async Task Check_never_overwrites_or_writes_into_consuls_directory(string target, string error)
    {
        Write("used/node-id", "other");
        Directory.CreateSymbolicLink(Path.Combine(_folder, "link"), "old");
        string[] before = [.. Describe("old"), .. Describe("used")];
        CliRun run = await CheckAsync(Server, target);
        Assert.Equal(1, run.Exit);
        Assert.Contains(error, run.Error, StringComparison.Ordinal);
        Assert.Equal(before, Describe("old").Concat(Describe("used")));
    }

    [Theory]
    [InlineData(Server + " bootstrap_expect = 1", "", "start a new cluster")]
    [InlineData("""retry_join = ["provider=vsphere password=hunter2"]""", "", "cloud auto-join")]
    [InlineData("no_such_key = 1", "", "invalid config key no_such_key")]
    [InlineData("""ca_file = "/nonexistent/ca.pem" """, "", "/nonexistent/ca.pem")]
    [InlineData(Server, "node-id", "does not hold a UUID")]
    [InlineData(Server, "acl-tokens.json", "failed to decode tokens file")]
    [InlineData(Server, "serf/local.keyring", "local.keyring")]
    public async Task Problem_prevents_the_copy(string config, string damagedFile, string problem)
    {
        if (damagedFile.Length > 0) Write("old/" + damagedFile, "damaged");
        CliRun run = await CheckAsync(config, "new");
        Assert.Equal(2, run.Exit);
        Assert.Contains(problem, Assert.Single(run.Out.Split('\n'), static line => line.StartsWith("problem", StringComparison.Ordinal)), StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", run.Out, StringComparison.Ordinal);
        Assert.False(Path.Exists(Path.Combine(_folder, "new")));
    }

    [Fact]
    public async Task Check_notes_what_a_new_data_directory_would_lose()
    {
        Write("old/serf/local.snapshot", "leave\nalive: s2 10.0.0.2:8301\n");
        CliRun run = await CheckAsync("server = true", copyTo: null);
        Assert.Equal(0, run.Exit);
        Assert.All(
            ["cannot join without this keyring", "ignored until acl.enable_token_persistence", "retry_join is not set", "has not left", "-copy-to="],
            text => Assert.Contains(text, run.Out, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Server_of_a_newer_Consul_is_advised_to_move_by_snapshot(bool hasMetadata)
    {
        Write("old/serf/local.snapshot", "alive: s2 10.0.0.2:8301\n");
        if (hasMetadata) Write("old/server_metadata.json", """{"last_seen_unix":1}""");
        CliRun run = await CheckAsync(Server + " connect { enabled = true }", copyTo: null, hasMetadata ? null : "full.snap");
        Assert.Equal(0, run.Exit);
        Assert.Contains("start the new ones with -restore", run.Out, StringComparison.Ordinal);
        Assert.Contains(hasMetadata ? "was not inspected" : "cluster peers", run.Out, StringComparison.Ordinal);
        Assert.DoesNotContain("consul leave", run.Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("connect { enabled = true }", "aws-pca.snap", "its provider \"aws-pca\" is not supported")]
    [InlineData("connect { ca_provider = \"aws-pca\" }", null, "connect.ca_provider = \"aws-pca\"")]
    [InlineData("", "full.snap", "set connect.enabled = true")]
    [InlineData("", "missing.snap", "no such file")]
    public async Task Check_fails_unless_the_CA_can_sign(string config, string? snapshot, string problem)
    {
        Write("old/server_metadata.json", "{}");
        if (snapshot == "aws-pca.snap") snapshot = await NewerSnapshotTests.SaveAwsPcaSnapshotAsync(_folder);
        CliRun run = await CheckAsync($"{Server} {config}", copyTo: null, snapshot);
        Assert.Equal(2, run.Exit);
        Assert.Contains(problem, Assert.Single(run.Out.Split('\n'), static line => line.StartsWith("problem", StringComparison.Ordinal)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("token = \"t\"", 0, "start the new ones with -restore")]
    [InlineData("auth_method { type = \"gcp\" }", 2, "auth method \"gcp\" is not supported")]
    public async Task Vault_CA_can_move_with_supported_credentials(string credentials, int exit, string text)
    {
        Write("old/server_metadata.json", "{}");
        string settings = $"address = \"https://vault.test\" root_pki_path = \"r\" intermediate_pki_path = \"i\" {credentials}";
        CliRun run = await CheckAsync(
            $"{Server} connect {{ enabled = true ca_provider = \"vault\" ca_config {{ {settings} }} }}", copyTo: null, "vault-ca.snap");
        Assert.Contains(text, run.Out, StringComparison.Ordinal);
        Assert.Equal(exit, run.Exit);
    }

    /// <param name="agents">Each agent's name, Serf status, Raft role or "client", and Consul version or "fast".</param>
    [Theory]
    [InlineData("a 1 leader 1.10.12,b 1 voter 1.10.12,c 1 client 1.10.12", 2, "0 of 2 servers, 0 of 1 clients.\nNext: Move the client c.")]
    [InlineData("a 1 leader 1.10.12,b 1 voter 1.10.12,c 1 client fast", 2, "0 of 2 servers, 1 of 1 clients.\nNext: Move the server b.")]
    [InlineData("a 1 leader 1.10.12,b 1 voter fast", 2, "Next: Move the server a.")]
    [InlineData("a 1 leader 1.10.12,b 1 non-voter fast", 2, "Next: Wait until b is a voter.")]
    [InlineData("a 1 leader 1.10.12,b 4 voter 1.10.12", 2, "Next: Wait: the server b is failed.")]
    [InlineData("a 1 leader 1.10.12,b 1 voter 1.10.12,c 3 none 1.10.12", 2, "Next: Start the server c again")]
    [InlineData("a 1 leader 1.10.12", 2, "Next: The only server moves with a snapshot")]
    [InlineData("a 1 leader 1.15.4,b 1 voter 1.15.4", 2, "Next: a runs Consul 1.15.4")]
    [InlineData("a 1 leader fast,c 3 client 1.10.12", 0, "1 of 1 servers, 0 of 0 clients.\nNext: Nothing")]
    public async Task Status_names_the_next_step(string agents, int exit, string expected)
    {
        using StubAgent agent = CreateAgent(agents);
        CliRun run = await agent.Run("migrate", "status");
        Assert.Equal((exit, ""), (run.Exit, run.Error));
        Assert.Contains(expected, run.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Status_lists_products_without_the_raft_configuration()
    {
        using StubAgent agent = CreateAgent("a 1 leader 1.9.3,b 1 voter fast").Respond("GET /v1/operator/raft/configuration", "Permission denied", 403);
        CliRun run = await agent.Run("migrate", "status", "-format=json");
        Assert.Contains("operator:read", run.Error, StringComparison.Ordinal);
        using var status = JsonDocument.Parse(run.Out);
        Assert.Equal(
            ["Consul 1.9.3", "Consul.Fast 0.4.2"],
            status.RootElement.GetProperty("Agents").EnumerateArray().Select(static row => $"{row.GetProperty("Product")} {row.GetProperty("Version")}"));
    }

    [Theory]
    [InlineData("[]")]
    [InlineData("""[{"Name":"c","Status":1,"Tags":{"role":"node","consul_fast":"0.4.2"}}]""")]
    public async Task Status_fails_if_no_server_is_visible(string members)
    {
        using StubAgent agent = new StubAgent().Respond("GET /v1/agent/members", members);
        CliRun run = await agent.Run("migrate", "status");
        Assert.Equal(1, run.Exit);
        Assert.Contains("node:read", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(10_000, true)]
    [InlineData(20_000, false)]
    public async Task Check_warns_if_the_KV_store_will_be_full(int limit, bool warns)
    {
        await using TestServer server = await TestServer.StartAsync();
        await server.PutAsync("/v1/kv/a", new string('v', 12_000));
        string path = $"{_folder}/state.snap";
        await File.WriteAllBytesAsync(path, await server.Http.Client.GetByteArrayAsync(new Uri("/v1/snapshot", UriKind.Relative)));

        CliRun run = await CheckAsync($"{Server} limits {{ kv_max_store_size = {limit} }}", copyTo: null, path);

        Assert.Equal((0, warns), (run.Exit, run.Out.Contains("the KV store has 12351 bytes", StringComparison.Ordinal)));
    }

    private static StubAgent CreateAgent(string agents)
    {
        string[][] rows = [.. agents.Split(',').Select(static row => row.Split(' '))];
        IEnumerable<string> members = rows.Select(static row =>
        {
            string product = row[3] == "fast" ? "\"build\":\"1.10.12:\",\"consul_fast\":\"0.4.2\"" : $"\"build\":\"{row[3]}:abcdef\"";
            return $$$"""{"Name":"{{{row[0]}}}","Status":{{{row[1]}}},"Tags":{"id":"{{{row[0]}}}","role":"{{{(row[2] == "client" ? "node" : "consul")}}}",{{{product}}}}}""";
        });
        var peers = rows.Where(static row => row[2] is not ("client" or "none"))
            .Select(static row => new { ID = row[0], Leader = row[2] == "leader", Voter = row[2] != "non-voter" });
        return new StubAgent().Respond("GET /v1/agent/members", $"[{string.Join(',', members)}]")
            .Respond("GET /v1/operator/raft/configuration", JsonSerializer.Serialize(new { Servers = peers }));
    }

    [Theory]
    [InlineData("acl.conf has unknown extension", "-config-file=DIR/acl.conf", "CONSUL_FAST_OPTS")]
    [InlineData("set acl.enabled", "-hcl=acl_master_token = \"a\"", "CONSUL_FAST_OPTS")]
    [InlineData("CONSUL_ACL_ENABLED is not a setting", "-hcl=", "CONSUL_ACL_ENABLED")]
    public async Task Check_finds_a_mistake_that_prevents_the_start(string problem, string flag, string variable)
    {
        Write("etc/consul.hcl", $"bind_addr = \"127.0.0.1\" data_dir = \"{_folder}/old\" {Server}");
        Write("acl.conf", "acl { enabled = true }");
        CliRun run = await CliRun.Create(
            ["migrate", "check", $"-config-dir={_folder}/etc", flag.Replace("DIR", _folder, StringComparison.Ordinal)],
            new() { [variable] = "true" });
        Assert.Equal(2, run.Exit);
        Assert.Matches($"problem +configuration .*{problem}", run.Out);
    }

    private Task<CliRun> CheckAsync(string config, string? copyTo, string? snapshot = null)
    {
        Write("etc/consul.hcl", $"bind_addr = \"127.0.0.1\"\n{config}");
        string[] copy = copyTo is null ? [] : [$"-copy-to={_folder}/{copyTo}"];
        string[] state = snapshot is null ? [] : [$"-snapshot={NewerRecording.GetPath(snapshot)}"];
        return CliRun.Create(["migrate", "check", $"-config-dir={_folder}/etc", $"-data-dir={_folder}/old", .. copy, .. state]);
    }

    private void Write(string name, string text)
    {
        string path = Path.Combine(_folder, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }

    private string[] Describe(string directory)
    {
        string root = Path.Combine(_folder, directory);
        return [.. Directory.GetFiles(root, "*", SearchOption.AllDirectories)
            .Select(path => $"{Path.GetRelativePath(root, path)} {File.ReadAllText(path)}").Order(StringComparer.Ordinal)];
    }
}
