using System.Text.Json.Nodes;

namespace Consul.Fast.Tests.Harness;

/// <summary>A client agent with a service and a session, which is restarted as the systemd unit does it.</summary>
internal sealed class RestartScenario : IDisposable
{
    private const string Key = "AQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQE=";
    private const string OtherAddress = "127.0.0.2";

    private readonly List<Agent> _agents = [];
    private readonly JsonObject _config = new()
    {
        ["node_name"] = "app",
        ["bind_addr"] = "127.0.0.1",
        ["data_dir"] = "data",
        ["retry_interval"] = "200ms",
        ["service"] = new JsonObject { ["name"] = "web" },
    };

    private Agent Server => _agents[0];

    private Agent Client => _agents[1];

    /// <param name="program">The client's binary before the restart; null for the binary under test.</param>
    public async Task StartAsync(string? program = null)
    {
        await StartServerAsync("old");
        _config["retry_join"] = new JsonArray(Server.LanAddress);
        await LaunchClient(program).WaitForLeader();
        await AwaitInstancesAsync(Server, "app@127.0.0.1");
        await Until.True(async () => (await Client.Api.Put("/v1/session/create")).Status == 200, "a session");
        await Until.True(() => File.Exists(Path.Combine(Client.DataDir, "serf/last-servers")));
    }

    /// <summary>Changes a setting, and asserts that the previous member has left, and that only the new one has the service.</summary>
    /// <param name="isVisibleAtStop">False to hide the change from the stopping agent, as a changed flag is.</param>
    public async Task AssertChangeTakesEffectAsync(string setting, bool isVisibleAtStop)
    {
        Agent target = setting == "retry_join" ? await StartServerAsync("new") : Server;
        _config[setting] = setting switch
        {
            "retry_join" => new JsonArray(target.LanAddress),
            "bind_addr" => OtherAddress,
            _ => (JsonNode)"other",
        };
        if (isVisibleAtStop) WriteConfig();
        await StopAsync(Signal.UserTwo);
        Restart();

        await Until.True(() => Server.Output.Contains("member=app reason=left"), DescribeLogs);
        if (setting != "datacenter") await AwaitInstancesAsync(target, $"{_config["node_name"]}@{_config["bind_addr"]}");
        if (setting is "retry_join" or "datacenter") await AwaitInstancesAsync(Server, "");
        if (target == Server) return;
        Assert.Equal(["app", "new"], await ListLiveMembersAsync(target));
        Assert.Equal(["old"], await ListLiveMembersAsync(Server));
    }

    public async Task AssertUnchangedRestartIsUnnoticedAsync()
    {
        await StopAsync(Signal.UserTwo);
        await RestartAsSameMemberAsync();
    }

    /// <summary>Asserts that a crashed client finds its cluster without a join list, as Consul's does.</summary>
    public async Task AssertRejoinAfterCrashAsync()
    {
        await Until.True(() => File.ReadAllText(Path.Combine(Client.DataDir, "serf/deferred-leave")) == "none\n");
        await StopAsync(Signal.Kill);
        _config.Remove("retry_join");
        await RestartAsSameMemberAsync();
    }

    /// <summary>Asserts that a copy of the stopped client's data directory does not leave in the name of the running original.</summary>
    public async Task AssertCloneSparesOriginalAsync()
    {
        await StopAsync(Signal.UserTwo);
        string copy = Leftovers.NewFolder("clone"), serf = Directory.CreateDirectory(Path.Combine(copy, "serf")).FullName;
        foreach (string file in Directory.GetFiles(Path.Combine(Client.DataDir, "serf")))
            File.Copy(file, Path.Combine(serf, Path.GetFileName(file)));
        await RestartAsSameMemberAsync();

        (_config["node_name"], _config["bind_addr"], _config["data_dir"]) = ("clone", OtherAddress, copy);
        Agent clone = LaunchClient(program: null);
        await AwaitInstancesAsync(Server, $"app@127.0.0.1 clone@{OtherAddress}");
        await Until.True(() => clone.Output.Contains("was not notified of the leave"), DescribeLogs);
        await AssertSessionRemainsAsync();
    }

    public void Dispose() => _agents.ForEach(static agent => agent.Dispose());

    private static async Task<IEnumerable<string?>> ListLiveMembersAsync(Agent server) =>
        (await server.Api.Get("/v1/agent/members")).Json.EnumerateArray()
            .Where(static member => member.GetProperty("Status").GetInt32() == 1)
            .Select(static member => member.GetProperty("Name").GetString()).Order(StringComparer.Ordinal);

    private Agent Launch(AgentOptions options)
    {
        // No member may count as failed during a slow restart.
        _agents.Add(Agent.Launch(options with { Flags = [$"-encrypt={Key}", "-hcl=gossip_lan { suspicion_mult = 100 }"] }));
        return _agents[^1];
    }

    private Agent LaunchClient(string? program) =>
        Launch(new AgentOptions { Server = false, Program = program, Config = _config.ToJsonString() });

    private async Task<Agent> StartServerAsync(string name)
    {
        Agent server = Launch(new AgentOptions { NodeName = name });
        await server.WaitForLeader();
        return server;
    }

    private async Task StopAsync(int signal)
    {
        Client.Send(signal);
        await Client.WaitForExit();
    }

    private void WriteConfig() => File.WriteAllText(Client.ConfigFile, _config.ToJsonString());

    private void Restart()
    {
        WriteConfig();
        Client.Program = ProgramFile.FullPath;
        Client.Start();
    }

    private async Task RestartAsSameMemberAsync()
    {
        Restart();
        await Client.WaitForLeader();
        await Until.True(() => Client.Output.Contains("Consul agent running!"), DescribeLogs);
        Assert.False(Client.Output.Contains("leaving the cluster"));
        await AssertSessionRemainsAsync();
    }

    private async Task AssertSessionRemainsAsync() => Assert.Single((await Server.Api.Get("/v1/session/list")).Json.EnumerateArray());

    private Task AwaitInstancesAsync(Agent server, string expected) => Until.True(
        async () => expected == string.Join(
            ' ',
            from instance in (await server.Api.Get("/v1/catalog/service/web")).Json.EnumerateArray()
            select $"{instance.GetProperty("Node")}@{instance.GetProperty("Address")}"),
        () => $"the instances \"{expected}\"\n{DescribeLogs()}",
        2 * Until.Deadline);

    private string DescribeLogs() => string.Join("\n\n", _agents.Select(static agent => agent.Output.Text));
}
