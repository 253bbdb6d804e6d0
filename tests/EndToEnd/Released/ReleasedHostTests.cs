using System.Text.Json.Nodes;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests.Released;

/// <summary>The files of a released version's client agents, and its directory from <c>init</c>, still work.</summary>
public sealed class ReleasedHostTests
{
    private const string StoredGossipPort = "-serf-lan-port=8301";

    [Theory]
    [Trait("LinuxOnly", "needs the boot ID")]
    [InlineData("c8cdda15")]
    [InlineData("76ed4ae1")]
    [InlineData("caab3c41")]
    [InlineData("a1effc89")]
    [InlineData("58c7cc4d")]
    public async Task Client_restores_its_check_results_and_finds_its_last_server(string archive)
    {
        using IDisposable claim = await StoredAddresses.ClaimAsync("restart");
        var data = new ReleasedData($"{archive}/restart");
        using Agent server = await data.StartAsync("s1/data", "127.0.39.10", StoredGossipPort);
        JsonObject results = data.Read("c1/data/check-results.json");
        results["BootID"] = (await File.ReadAllTextAsync("/proc/sys/kernel/random/boot_id")).Trim();
        // Otherwise, a check whose first run precedes the request below would turn critical.
        foreach ((_, JsonNode? result) in results["Checks"]!.AsObject()) result!["Trusted"] = true;
        await File.WriteAllTextAsync(data.GetPath("c1/data/check-results.json"), results.ToJsonString());

        using Agent client = await StartAsync(data, "c1", "-node=c1", "-bind=127.0.39.11", $"-data-dir={data.GetPath("c1/data")}");
        Assert.Equal(
            data.Read("facts.json").ToDictionary(static check => check.Key, static check => (string?)check.Value),
            (await client.Api.Get("/v1/agent/checks")).Json.EnumerateObject()
                .ToDictionary(static check => check.Name, static check => check.Value.GetProperty("Status").GetString()));
    }

    [Theory]
    [Trait("LinuxOnly", "needs /proc")]
    [InlineData("76ed4ae1")]
    [InlineData("caab3c41")]
    [InlineData("a1effc89")]
    [InlineData("58c7cc4d")]
    public async Task Client_that_stopped_for_a_restart_rejoins_without_leaving(string archive)
    {
        using IDisposable claim = await StoredAddresses.ClaimAsync("deferred");
        var data = new ReleasedData($"{archive}/deferred");
        using Agent server = await data.StartAsync("s1/data", "127.0.39.13", StoredGossipPort);
        // The stored fingerprint covers the data directory's path, and the join address, at which nothing listens.
        using Agent client = await Agent.StartAsync(new AgentOptions
        {
            Server = false,
            Wrapper = ["env", $"--chdir={data.GetPath("c1")}"],
            Flags =
            [
                "-node=c1", "-bind=127.0.39.14", "-client=127.0.0.1", StoredGossipPort, "-data-dir=/proc/self/cwd/data",
                "-disable-host-node-id", "-retry-join=127.0.39.9",
            ],
        });
        await Until.True(() => client.Output.Contains("Synced node info"), () => $"the first sync\n{client.Output.Text}");
        Assert.False(client.Output.Contains("leaving the cluster"));
    }

    [Theory]
    [InlineData("c8cdda15", false)]
    [InlineData("76ed4ae1", true)]
    [InlineData("caab3c41", true)]
    [InlineData("a1effc89", true)]
    [InlineData("58c7cc4d", true)]
    public async Task Cluster_from_init_runs_with_its_rotated_credentials_and_can_be_changed(string archive, bool hasStaleDns)
    {
        using IDisposable claim = await StoredAddresses.ClaimAsync("init");
        var data = new ReleasedData($"{archive}/init");
        using Agent server = await StartAsync(data, "s1", "-server-port=8300");
        using Agent client = await StartAsync(data, "c1");
        await Until.True(() => client.Output.Contains("Synced node info"), () => $"the first sync\n{client.Output.Text}");
        await data.AssertResponsesAsync(client, data.Read("facts.json"));
        Assert.False(client.Output.Contains("leaving the cluster"));

        await RunAsync(data, "init", "add", "-client=c2=127.0.39.8");
        string settings = await File.ReadAllTextAsync(data.GetPath("cluster/hosts/c2/agent.hcl"));
        Assert.Matches("restrict_escape_hatches += true", settings);
        Assert.Matches("dynamic_updates += true", settings);
        Assert.Equal(hasStaleDns, settings.Contains("stale_if_error", StringComparison.Ordinal));
        using Agent added = await StartAsync(data, "cluster/hosts/c2");
        await RunAsync(data, "init", "rotate-ca");
        await RunAsync(data, "init", "remove", "c2");
        Assert.False(Directory.Exists(data.GetPath("cluster/hosts/c2")));

        await RunAsync(data, "snapshot", "restore", "retired-token.snap");
        (await data.GetAsync(server, "/v1/acl/tokens")).Expect(403);
        await RunAsync(data, "init", "sync", "-restored");
        (await data.GetAsync(server, "/v1/acl/tokens")).Expect(200);
    }

    private static Task<Agent> StartAsync(ReleasedData data, string directory, params string[] flags) => Agent.StartAsync(new AgentOptions
    {
        Server = false,
        Flags = [$"-config-dir={data.GetPath(directory)}", "-client=127.0.0.1", StoredGossipPort, AgentOptions.RelaxedGossipFlag, .. flags],
    });

    private static async Task RunAsync(ReleasedData data, params string[] words)
    {
        Dictionary<string, string> environment = new()
        {
            ["CONSUL_HTTP_ADDR"] = "https://127.0.39.6:8501",
            ["CONSUL_CACERT"] = data.GetPath("cluster/admin/consul-agent-ca.pem"),
            ["CONSUL_HTTP_TOKEN"] = data.Token,
        };
        CommandResult result = await CommandResult.Create(words, environment, data.GetPath(""), 4 * Until.Deadline);
        Assert.True(result.Exit == 0, $"{string.Join(' ', words)}: {result}");
    }
}
