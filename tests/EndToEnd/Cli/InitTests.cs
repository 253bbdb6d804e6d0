using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Runs a cluster from the directories that <c>init</c> writes. Each host has its own loopback address and the default ports.</summary>
[StartsFirst]
public sealed partial class InitTests : IDisposable
{
    private static readonly TimeSpan s_deadline = 3 * Until.Deadline;

    private readonly string _folder = Leftovers.NewFolder("init");
    private readonly Dictionary<string, IPAddress> _addresses =
        ((string[])["s1", "s2", "s3", "s4", "c1", "c2", "w1"]).ToDictionary(static name => name, static _ => Loopback.PrivateAddress());

    private readonly Dictionary<string, Process> _agents = [];
    private Dictionary<string, string> _admin = [];

    [Fact]
    public async Task Generated_directories_form_a_secured_cluster_that_can_grow()
    {
        await RunAsync("init", Flag("server", "s1"), Flag("server", "s2"), Flag("server", "s3"), Flag("client", "c1"));
        _admin = await LoadEnvironmentAsync();
        foreach (string host in (string[])["s1", "s2", "s3", "c1"]) Start(host);
        await WaitForNodesAsync(4);
        Assert.Contains("MinQuorum = 3", await RunAsync("operator", "autopilot", "get-config"));
        Assert.Equal(4, Regex.Count(await RunAsync("members", "-detailed"), @"consul_fast=\d+\.\d+\.\d+"));
        Assert.Contains("Product:         Consul.Fast ", await RunAsync("operator", "autopilot", "state"));

        await AssertServiceResolvesAsync("c1", "s2");
        await AssertRequestsNeedTlsAndATokenAsync();

        // A host that is added later must get the current gossip key, not the initial one.
        string first = (await RunAsync("keyring", "-list-primary")).Trim();
        string next = (await RunAsync("keygen")).Trim();
        await RunAsync("keyring", $"-install={next}");
        await RunAsync("keyring", $"-use={next}");
        await RunAsync("keyring", $"-remove={GossipKey().Match(first).Value}");
        CommandResult conflict = await CommandResult.Create(["init", "add", $"-client=c3={_addresses["c1"]}"], folder: _folder);
        Assert.Contains("conflicts with the running member c1", conflict.Error);
        await RunAsync("init", "add", Flag("client", "c2"));
        CommandResult reused = await CommandResult.Create(["init", "add", $"-client=c4={_addresses["c2"]}"], folder: _folder);
        Assert.Contains("Warning: c2 also has the address", reused.Error);
        Start("c2");
        await WaitForNodesAsync(5);
        await AssertServiceResolvesAsync("c2", "c2");
    }

    [Fact]
    public async Task Added_server_forms_no_cluster_until_it_is_prepared_to_rebuild_the_datacenter()
    {
        await RunAsync("init", Flag("server", "s1"), Flag("client", "c1"));
        _admin = await LoadEnvironmentAsync();
        StartInPlace("s1");
        await WaitForNodesAsync(1);
        await RunAsync("kv", "put", "color", "blue");
        await RunAsync("snapshot", "save", "backup.snap");
        await RunAsync("init", "add", Flag("server", "s2"));
        Assert.Contains("MinQuorum = 2", await RunAsync("operator", "autopilot", "get-config"));
        Assert.DoesNotContain(
            Directory.GetFiles(Path.Combine(_folder, "cluster/hosts"), "*.hcl", SearchOption.AllDirectories).Select(File.ReadAllText),
            text => text.Contains("bootstrap", StringComparison.Ordinal) || text.Contains(_admin["CONSUL_HTTP_TOKEN"], StringComparison.Ordinal));
        await RunAsync("init", "remove", "c1");
        string[] rebuild = ["init", "rebuild", Flag("server", "s2"), "backup.snap"];
        Assert.Contains("An agent is running", (await CommandResult.Create(rebuild, folder: _folder)).Error);

        _agents["s1"].Kill();
        await _agents["s1"].WaitForExitAsync();
        await RunAsync(rebuild);
        _admin = await LoadEnvironmentAsync();
        StartInPlace("s2");
        await RunAsync("doctor", "-wait", "-only=cluster");
        string synced = await RunAsync("init", "sync", "-restored");

        Assert.Equal("blue\n", await RunAsync("kv", "get", "color"));
        Assert.Contains("5 (max 5)", await RunAsync("operator", "raft", "list-peers"));
        Assert.Contains("Created \"Agent token of s2\"", synced);
        Assert.DoesNotMatch("token of (s1|c1)", await RunAsync("acl", "token", "list"));
        Assert.Empty(Directory.GetFileSystemEntries(Path.Combine(_folder, "cluster/hosts/s2"), "bootstrap*"));
    }

    [Fact]
    public async Task Added_servers_only_join_and_doctor_leads_to_a_rebuild_while_they_cannot()
    {
        await RunAsync("init", Flag("server", "s1"));
        _admin = await LoadEnvironmentAsync();
        StartInPlace("s1");
        await WaitForNodesAsync(1);
        await RunAsync("init", "add", Flag("server", "s2"), Flag("server", "s3"), Flag("server", "s4"));
        await RunAsync("kv", "put", "color", "blue");
        Assert.Empty(Directory.GetFiles(Path.Combine(_folder, "cluster/hosts"), "bootstrap*", SearchOption.AllDirectories));
        _agents["s1"].Kill();
        await _agents["s1"].WaitForExitAsync();

        foreach (string host in (string[])["s2", "s3", "s4"]) StartInPlace(host);
        _admin["CONSUL_HTTP_ADDR"] = $"https://{_addresses["s2"]}:8501";
        await Until.True(
            async () => (await CommandResult.Create(["doctor", "-only=cluster"], _admin)).Out.Contains("init rebuild", StringComparison.Ordinal),
            "the advice to rebuild", s_deadline);

        _agents.Remove("s1", out Process? stopped);
        stopped!.Dispose();
        StartInPlace("s1");
        await WaitForNodesAsync(4);
        Assert.Equal("blue\n", await RunAsync("kv", "get", "color"));
    }

    [Fact]
    public async Task Replacement_of_a_failed_server_lowers_a_min_quorum_that_would_keep_it()
    {
        await RunAsync("init", Flag("server", "s1"), Flag("server", "s2"), Flag("server", "s3"));
        _admin = await LoadEnvironmentAsync();
        foreach (string host in (string[])["s1", "s2", "s3"]) StartInPlace(host);
        await RunAsync("doctor", "-wait", "-only=cluster");
        // An earlier addition has left this value, and its fourth server has since left.
        await RunAsync("operator", "autopilot", "set-config", "-min-quorum=4");
        _agents["s3"].Kill();
        await Until.True(async () => (await RunAsync("members")).Contains("failed", StringComparison.Ordinal), "the failure", s_deadline);
        await Until.True(async () => (await CommandResult.Create(["kv", "put", "k"], _admin)).Exit == 0, "a leader", s_deadline);

        Assert.Contains("Set min_quorum of dc1 to 3", await RunAsync("init", "add", Flag("server", "s4")));
    }

    [Fact]
    public async Task Hosts_of_a_secondary_datacenter_are_added_and_removed()
    {
        await RunAsync("init", Flag("server", "s1"));
        _admin = await LoadEnvironmentAsync();
        StartInPlace("s1");
        await WaitForNodesAsync(1);
        await RunAsync("init", "federate", "-datacenter=dc2", Flag("server", "w1"));
        StartInPlace("w1");
        await WaitForNodesAsync(1, "dc2");
        await RunAsync("init", "add", "-datacenter=dc2", Flag("client", "c1"));
        StartInPlace("c1");
        await WaitForNodesAsync(2, "dc2");

        await RunAsync("init", "remove", "c1");

        await _agents["c1"].WaitForExitAsync().WaitAsync(s_deadline);
        await WaitForNodesAsync(1, "dc2");
        Assert.Contains("the only voter", (await CommandResult.Create(["init", "remove", "w1"], folder: _folder)).Error);
        string[] removeAll = ["init", "remove", "-datacenter=dc2", "-all"];
        Assert.Contains("is alive in the WAN pool", (await CommandResult.Create(removeAll, folder: _folder)).Error);
        await RunAsync("leave", $"-http-addr=https://{_addresses["w1"]}:8501");
        await RunAsync(removeAll);
        Assert.DoesNotMatch("token of (w1|c1)", await RunAsync("acl", "token", "list"));
        Assert.Equal("dc1\n", await RunAsync("catalog", "datacenters"));
    }

    public void Dispose()
    {
        foreach (Process agent in _agents.Values)
        {
            agent.Kill();
            agent.WaitForExit();
            agent.Dispose();
        }
    }

    [GeneratedRegex("[A-Za-z0-9+/]{43}=")]
    private static partial Regex GossipKey();

    private string Flag(string role, string host) => $"-{role}={host}={_addresses[host]}";

    /// <summary>Moves a host's directory elsewhere, as an operator would, and starts its agent.</summary>
    private void Start(string host)
    {
        string home = Leftovers.NewFolder(host);
        string directory = Path.Combine(home, "consul.d");
        Directory.Move(Path.Combine(_folder, "cluster/hosts", host), directory);
        Start(host, directory, home);
    }

    private void StartInPlace(string host) => Start(host, Path.Combine(_folder, "cluster/hosts", host), Leftovers.NewFolder(host));

    private void Start(string host, string directory, string home)
    {
        var start = new ProcessStartInfo(ProgramFile.FullPath, ["agent", $"-config-dir={directory}"])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment.Remove(ProgramFile.Variable);
        // Raft timeouts of one second would cause elections on a loaded test machine.
        start.Environment["CONSUL_FAST_PERFORMANCE__RAFT_MULTIPLIER"] = "5";
        Process agent = Process.Start(start)!;
        _agents.Add(host, agent);
        Leftovers.NoteProcess(home, agent.Id);
        _ = new ProcessOutput(agent);
    }

    private async Task<Dictionary<string, string>> LoadEnvironmentAsync()
    {
        var start = new ProcessStartInfo("sh", ["-euc", ". cluster/admin/env.sh; env"]) { RedirectStandardOutput = true, WorkingDirectory = _folder };
        using Process shell = Process.Start(start)!;
        string[] lines = (await shell.StandardOutput.ReadToEndAsync()).Split('\n');
        return lines.Where(static line => line.StartsWith("CONSUL_", StringComparison.Ordinal))
            .Select(static line => line.Split('=', 2)).ToDictionary(static pair => pair[0], static pair => pair[1]);
    }

    /// <summary>Waits until the agents have synced their nodes, which proves that their agent tokens exist.</summary>
    private async Task WaitForNodesAsync(int count, string datacenter = "dc1")
    {
        using var api = new Api($"http://{_addresses["s1"]}:8500");
        await Until.True(api.HasLeader, "a leader", s_deadline);
        // The leader registers every member, but only the agent itself writes its tagged addresses.
        await Until.True(
            async () => Regex.Count((await api.Get($"/v1/catalog/nodes?dc={datacenter}&token={_admin["CONSUL_HTTP_TOKEN"]}")).Text, "\"lan\"") == count,
            $"{count} synced nodes", s_deadline);
    }

    private async Task AssertServiceResolvesAsync(string host, string resolver)
    {
        string service = $"web-{host}";
        await RunAsync("services", "register", $"-http-addr=https://{_addresses[host]}:8501", $"-name={service}", "-port=80");
        byte[] question = DnsMessage.Query($"{service}.service.consul", "A");
        string expected = $"{service}.service.consul. 0 IN A {_addresses[host]}";
        foreach (string name in (string[])[host, resolver])
            await Until.True(async () => (await DnsClient.QueryAsync(8600, question, address: _addresses[name])).Answers.Contains(expected), expected);
    }

    private async Task AssertRequestsNeedTlsAndATokenAsync()
    {
        using var anonymous = new Api($"http://{_addresses["c1"]}:8500");
        Assert.Equal(403, (await anonymous.Put("/v1/kv/k", "v")).Status);
        Assert.Equal("[]", (await anonymous.Get("/v1/catalog/service/web-c1")).Text.Trim());
        CommandResult withoutCa = await CommandResult.Create(["members"], new(_admin) { ["CONSUL_CACERT"] = "" });
        Assert.Contains("x509", withoutCa.Error);

        // The RPC port closes a connection that does not start with TLS.
        using var plain = new TcpClient();
        await plain.ConnectAsync(_addresses["s1"], 8300);
        using var deadline = new CancellationTokenSource(Until.Deadline);
        await plain.GetStream().WriteAsync(new byte[] { 0 }, deadline.Token);
        Assert.Equal(0, await plain.GetStream().ReadAsync(new byte[1], deadline.Token));
    }

    private async Task<string> RunAsync(params string[] words)
    {
        CommandResult result = await CommandResult.Create(words, _admin, _folder, s_deadline);
        Assert.True(result.Exit == 0, $"{string.Join(' ', words)}: {result.Out}{result.Error}");
        return result.Out;
    }
}
