using System.Net;
using System.Runtime.Versioning;
using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Agent.Certificates;
using Consul.Fast.Daemon.Cli.Init;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Tests.Config;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary>Tests the files that <c>init</c> writes. The end-to-end tests start a cluster from them.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class InitCommandTests : IDisposable
{
    private const string Hosts = "-server s1=10.0.0.1 -server s2=10.0.0.2 -server s3=10.0.0.3 -client c1=10.0.0.4";

    private readonly string _folder = Directory.CreateTempSubdirectory("consul-fast-init-").FullName;

    private string Root => Path.Combine(_folder, "cluster");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Host_directory_is_a_secured_configuration_wherever_it_is_moved()
    {
        CliRun run = await RunAsync("init", $"-datacenter=east {Hosts}");
        Assert.Equal((0, ""), (run.Exit, run.Error));
        string moved = Path.Combine(_folder, "consul.d");
        Directory.Move(Path.Combine(Root, "hosts/s2"), moved);
        AgentConfig server = Load(moved);
        AgentConfig client = Load(Path.Combine(Root, "hosts/c1"));

        Assert.Equal(Path.Combine(moved, "tls/agent-key.pem"), server.Tls.KeyFile);
        Assert.Equal((true, 3, 3), (server.Server.Enabled, server.Server.BootstrapExpect, (int)server.Autopilot.MinQuorum));
        Assert.Equal(["10.0.0.1", "10.0.0.3"], server.Join.RetryLan);
        Assert.Equal((StateFeature.SupportedLevel, "/var/lib/consul-fast/backups"), (server.Server.InitialStateLevel, server.SnapshotSchedule.Path));
        Assert.False(client.Server.Enabled);
        Assert.Null(server.Audit);
        Assert.Equal(server.Gossip.EncryptKey, client.Gossip.EncryptKey);
        Assert.Contains(KeyValuePair.Create("c1", client.Acl.Tokens.Agent), server.Acl.InitialAgentTokens);
        Assert.Contains(KeyValuePair.Create("c1", client.Acl.Tokens.Dns), server.Acl.InitialDnsTokens);
        Assert.All([server, client], static config =>
        {
            Assert.Equal(("east", "/var/lib/consul-fast", "deny"), (config.Node.Datacenter, config.Node.DataDir, config.Acl.AppliedPolicy));
            Assert.Equal("1.21", config.ApiVersion.Name);
            Assert.True(config.Tls is { VerifyIncomingRpc: true, VerifyOutgoing: true, VerifyServerHostname: true });
            Assert.Equal("127.0.0.1:8500", Assert.Single(config.Addresses.Http).EndPoint!.ToString());
            Assert.NotNull(AgentTls.Load(config, NullLogger.Instance));
            Assert.Empty(ConfigPreflight.Run(config).Errors);
        });
    }

    [Theory]
    [InlineData("-server s=127.0.0.2", "hosts/s/data")]
    [InlineData("-server s=fd00::1 -data-dir=state", "hosts/s/state")]
    [InlineData("-server s=10.0.0.1 -data-dir=/srv/a\"b", "/srv/a\"b")]
    public async Task Data_directory_depends_on_the_address_and_the_flag(string flags, string expected)
    {
        Assert.Equal(0, (await RunAsync("init", flags)).Exit);
        Assert.Equal(Path.Combine(Root, expected), Load(Path.Combine(Root, "hosts/s")).Node.DataDir);
    }

    [Fact]
    public async Task Read_replica_never_bootstraps_and_audit_reaches_every_host()
    {
        Assert.Equal(0, (await RunAsync("init", "-audit -server s=127.0.0.1 -read-replica r=127.0.0.2 -client c=127.0.0.3")).Exit);
        AgentConfig replica = Load(Path.Combine(Root, "hosts/r"));
        Assert.True(replica.Server is { Enabled: true, ReadReplica: true, Bootstrap: false, BootstrapExpect: 0 });
        Assert.Equal("", replica.Acl.Tokens.Master);
        Assert.All(["s", "r", "c"], host => Assert.True(Load(Path.Combine(Root, "hosts", host)).Connect.UsesDynamicUpdates));
        Assert.Equal(TimeSpan.FromHours(24), Load(Path.Combine(Root, "hosts/c")).Dns.StaleIfError);
        Assert.Equal(["127.0.0.1"], Load(Path.Combine(Root, "hosts/c")).Join.RetryLan);
        Assert.All(["s", "r", "c"], host => Assert.Equal(
            Path.Combine(Root, "hosts", host, "data/audit.json"), Load(Path.Combine(Root, "hosts", host)).Audit!.File.File));
    }

    [Fact]
    public async Task Rebuild_prepares_old_and_new_servers_without_the_management_token_and_repoints_clients()
    {
        IPAddress[] at = [.. Enumerable.Range(0, 6).Select(static _ => Loopback.PrivateAddress())];
        await RunAsync("init", $"-server s1={at[0]} -server s2={at[1]} -server s3={at[2]} -client c1={at[3]}");
        // The files of the first release: no further fields, and bootstrap_expect in agent.hcl.
        File.WriteAllText(Path.Combine(Root, "admin/cluster.json"), $$"""{"Datacenter":"dc1","Servers":["https://{{at[0]}}:8501"]}""");
        File.AppendAllText(Path.Combine(Root, "hosts/s2/agent.hcl"), "bootstrap_expect = 5\nlog_level = \"warn\"\n");
        string token = Load(Path.Combine(Root, "hosts/s2")).Acl.Tokens.Agent, key = Convert.ToBase64String(new byte[32]);
        string snapshot = await SaveSnapshotAsync();

        CliRun run = await RunAsync("init rebuild", $"-gossip-key={key} -server s2={at[4]} -server s3={at[2]} -server s4={at[5]} {snapshot}");

        Assert.Equal((0, ""), (run.Exit, run.Error));
        AgentConfig[] servers = [.. ((string[])["s2", "s3", "s4"]).Select(name => Load(Path.Combine(Root, "hosts", name)))];
        AgentConfig client = Load(Path.Combine(Root, "hosts/c1"));
        Assert.All(servers, server =>
        {
            Assert.Equal((3, "", 2), (server.Server.BootstrapExpect, server.Acl.Tokens.Master, server.Join.RetryLan.Count));
            Assert.Equal(File.ReadAllBytes(snapshot), File.ReadAllBytes(server.Server.Restore));
        });
        Assert.All([.. servers, client], config => Assert.Equal(key, config.Gossip.EncryptKey));
        Assert.Equal((token, at[4]), (servers[0].Acl.Tokens.Agent, servers[0].Addresses.SerfLanAdvertise.Address));
        Assert.Equal(["hosts/s2/agent.hcl"], FindFiles("log_level"));
        Assert.False(servers[2].Connect.UsesDynamicUpdates);
        Assert.Equal([$"{at[4]}", $"{at[2]}", $"{at[5]}"], client.Join.RetryLan);
        Assert.Equal(["removed/s1/agent.hcl"], FindFiles($"\"{at[0]}\""));
        Assert.Contains($"https://{at[4]}:8501", File.ReadAllText(Path.Combine(Root, "admin/env.sh")), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("-server c1=127.0.0.9 admin/env.sh", "c1 already exists")]
    [InlineData("-server s1=127.0.0.9 admin/env.sh", "Error verifying snapshot")]
    [InlineData("-server s1=127.0.0.9 missing.snap", "no such file or directory")]
    [InlineData("-gossip-key=AAAA -server s1=127.0.0.9 admin/env.sh", "-gossip-key must be")]
    public async Task Rejected_rebuild_writes_nothing(string flags, string error)
    {
        await RunAsync("init", "-server s1=127.0.0.1 -client c1=127.0.0.2");
        string[] before = ReadAll();
        CliRun run = await RunAsync("init rebuild", flags.Insert(flags.LastIndexOf(' ') + 1, Root + "/"));
        Assert.Contains(error, run.Error, StringComparison.Ordinal);
        Assert.Equal(before, ReadAll());
    }

    /// <param name="peers">A letter for each server: a healthy or dead voter, or a non-voter. The first one is removed.</param>
    [Theory]
    [InlineData("HHHH", false, null)]
    [InlineData("DHH", false, null)]
    [InlineData("NH", false, null)]
    [InlineData("HHH", true, null)]
    [InlineData("HHHN", false, "one failure would stop writes")]
    [InlineData("HHHD", false, "one failure would stop writes")]
    [InlineData("HHD", true, "no quorum")]
    [InlineData("HN", true, "the only voter")]
    public void Server_that_the_quorum_depends_on_is_not_removed(string peers, bool force, string? reason)
    {
        RaftPeer[] all = [.. peers.Select(static (kind, index) => new RaftPeer($"{index}", $"s{index}", kind != 'N', kind != 'D'))];
        string? actual = all[0].CheckRemoval(all, force);
        if (reason is null) Assert.Null(actual);
        else Assert.Contains(reason, actual, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Secrets_are_private_and_only_where_they_are_needed()
    {
        CliRun run = await RunAsync("init", Hosts);
        string management = File.ReadAllText(Path.Combine(Root, "admin/management.token")).Trim();
        Assert.DoesNotContain(management, run.Out, StringComparison.Ordinal);
        Assert.Equal(
            ["admin/management.token", "hosts/s1/bootstrap.hcl", "hosts/s2/bootstrap.hcl", "hosts/s3/bootstrap.hcl"], FindFiles(management));
        Assert.Equal(["admin/consul-agent-ca-key.pem"], FindFiles(File.ReadAllText(Path.Combine(Root, "admin/consul-agent-ca-key.pem"))));
        Assert.DoesNotContain("hosts/c1/agent.hcl", FindFiles(Load(Path.Combine(Root, "hosts/s1")).Acl.Tokens.Agent));
        Assert.All(
            Directory.GetFileSystemEntries(_folder, "*", SearchOption.AllDirectories)
                .Where(static path => Path.GetFileName(path)
                    is not ("consul-agent-ca.pem" or "ca-history.pem" or "cli.pem" or "ca.pem" or "agent.pem" or "auto-renew.hcl")),
            static path => Assert.Equal(0, (int)File.GetUnixFileMode(path) & 0b000_111_111));
    }

    [Theory]
    [InlineData("-client c=10.0.0.1", "at least one -server")]
    [InlineData("-server 10.0.0.1", "expected NAME=IP")]
    [InlineData("-server a=10.0.0.1 b=10.0.0.2", "Unexpected argument \"b=10.0.0.2\"")]
    [InlineData("-server ../a=10.0.0.1", "lowercase letters, digits and dashes")]
    [InlineData("-server Web=10.0.0.1", "lowercase letters, digits and dashes")]
    [InlineData("-server a=10.1", "\"10.1\" is not an IP address")]
    [InlineData("-server a=010.0.0.1", "is not an IP address")]
    [InlineData("-server a=10.0.0.1:8301", "without a port")]
    [InlineData("-server a=[fd00::1]:8301", "without a port")]
    [InlineData("-server a=0.0.0.0", "not the address of one host")]
    [InlineData("-server a=10.0.0.1 -client a=10.0.0.2", "given twice")]
    [InlineData("-server a=10.0.0.1 -client b=10.0.0.1", "a and b have the same address")]
    [InlineData("-server a=10.0.0.1 -client b=127.0.0.1", "loopback addresses cannot be mixed")]
    [InlineData("-server a=10.0.0.1 -client b=fd00::1", "IPv4 and IPv6")]
    [InlineData("-server a=10.0.0.1 -datacenter=a.b", "-datacenter \"a.b\"")]
    [InlineData("-server a=10.0.0.1 -days=0", "-days must be between 1 and")]
    [InlineData("-server a=10.0.0.1 -days=99999999999", "-days must be between 1 and")]
    [InlineData("-server a=10.0.0.1 -data-dir=${x", "-data-dir must not contain")]
    [InlineData("-server a=127.0.0.1 -client b=127.0.0.2 -data-dir=/d", "cannot share a data directory")]
    public async Task Bad_input_writes_nothing(string flags, string error)
    {
        CliRun run = await RunAsync("init", flags);
        Assert.Equal((1, ""), (run.Exit, run.Out));
        Assert.Contains(error, run.Error, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(_folder));
    }

    [Fact]
    public async Task Failed_write_removes_only_what_was_created()
    {
        string blocker = Path.Combine(Directory.CreateDirectory(Root).FullName, "hosts");
        File.WriteAllText(blocker, "mine");
        CliRun run = await RunAsync("init", Hosts);
        Assert.Equal(1, run.Exit);
        Assert.EndsWith("Nothing was written.\n", run.Error, StringComparison.Ordinal);
        Assert.Equal([blocker], Directory.GetFileSystemEntries(Root));
    }

    [Theory]
    [InlineData("init", "-server other=10.0.0.9", "admin already exists")]
    [InlineData("init add", "-client c1=10.0.0.9", "c1 already exists")]
    [InlineData("init add", "-client c2=10.0.0.9", "The cluster must be running")]
    [InlineData("init add", "-datacenter=dc2 -client c2=10.0.0.9", "no datacenter \"dc2\", only dc1")]
    [InlineData("init federate", "-server w=10.1.0.1", "with -datacenter")]
    [InlineData("init federate", "-datacenter=dc1 -server w=10.1.0.1", "dc1 already exists")]
    [InlineData("init federate", "-datacenter=dc2 -client w=10.1.0.1", "at least one -server")]
    [InlineData("init federate", "-datacenter=dc2 -server s1=10.1.0.1", "s1 already exists")]
    [InlineData("init remove", "s1", "The cluster must be running")]
    [InlineData("init remove", "../admin", "must be a valid host name")]
    [InlineData("init remove", "s1 s2", "Name one host")]
    [InlineData("init remove", "-datacenter=dc1 -all", "is the primary datacenter")]
    [InlineData("init sync", "-audit", "The cluster must be running")]
    public async Task Rejected_command_leaves_an_existing_cluster_unchanged(string command, string flags, string error)
    {
        await RunAsync("init", Hosts);
        string[] before = ReadAll();
        CliRun run = await RunAsync(command, command == "init" ? flags : $"-http-addr={Loopback.ClosedPort()} {flags}");
        Assert.Equal(1, run.Exit);
        Assert.Contains(error, run.Error, StringComparison.Ordinal);
        Assert.Equal(before, ReadAll());
    }

    [Fact]
    public async Task Add_needs_the_directory_of_a_cluster() =>
        Assert.Contains("Set -dir to the directory", (await RunAsync("init add", "-client c=10.0.0.9")).Error, StringComparison.Ordinal);

    private static AgentConfig Load(string directory)
    {
        LoadedConfig loaded = new ConfigSetup().Load($"-config-dir={directory}");
        Assert.DoesNotContain(loaded.Warnings, static warning => !warning.Contains("bootstrap", StringComparison.OrdinalIgnoreCase));
        return loaded.Config;
    }

    private Task<CliRun> RunAsync(string command, string flags) =>
        CliRun.Create([.. command.Split(' '), $"-dir={Root}", .. flags.Split(' ')]);

    private async Task<string> SaveSnapshotAsync()
    {
        await using TestServer server = await TestServer.StartAsync();
        await server.PutAsync("/v1/kv/color", "blue");
        string path = Path.Combine(_folder, "backup.snap");
        await File.WriteAllBytesAsync(path, await server.Http.Client.GetByteArrayAsync(new Uri("/v1/snapshot", UriKind.Relative)));
        return path;
    }

    private string[] ReadAll() => [.. FindFiles("").Select(name => name + File.ReadAllText(Path.Combine(Root, name)))];

    private string[] FindFiles(string text) =>
    [
        .. Directory.GetFiles(Root, "*", SearchOption.AllDirectories).Where(path => File.ReadAllText(path).Contains(text, StringComparison.Ordinal))
            .Select(path => Path.GetRelativePath(Root, path)).Order(StringComparer.Ordinal),
    ];
}
