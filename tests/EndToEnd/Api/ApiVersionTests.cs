using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>An agent with <c>api_version = "1.21"</c>, and the settings and metrics of that version.</summary>
public sealed class ApiVersionTests
{
    private static readonly string[] s_newer = ["-api-version=1.21", "-grpc-tls-port=-1"];

    [Fact]
    public async Task Version_is_reported_everywhere()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Flags = s_newer });
        JsonElement self = (await agent.Api.Get("/v1/agent/self")).Expect(200).Json;
        Assert.All(
            ["Config.Version", "DebugConfig.Version", "Stats.build.version", "Meta.consul-version"],
            (string path) => Assert.Equal("1.21.4", Find(self, path).GetString()));
        Assert.Equal("1.21.4:", Find(self, "Member.Tags.build").GetString());
        Assert.Contains("Version: '1.21.4'", agent.Output.Text, StringComparison.Ordinal);
        await SeesAsync(agent, "/v1/catalog/node/n1", "\"consul-version\":\"1.21.4\"");
        await SeesAsync(agent, "/v1/agent/metrics", $"\"consul.{System.Net.Dns.GetHostName()}.version\"", "\"version\":\"1.21.4\"");
    }

    [Fact]
    public async Task Optional_metrics_are_reported_on_request()
    {
        const string Prometheus = "/v1/agent/metrics?format=prometheus";
        const string Config = """
            {"telemetry":{"prometheus_retention_time":"1m","disable_hostname":true,"enable_host_metrics":true,"prefix_filter":[]}}
            """;
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = Config });
        await SeesAsync(
            agent, Prometheus, "consul_host_memory_total ", "consul_host_uptime ",
            $"consul_host_disk_size{{path=\"{agent.DataDir}\"}}", "consul_state_nodes{", "consul_consul_state_nodes{");
        if (!ProgramFile.IsPortable) await SeesAsync(agent, Prometheus, "consul_host_cpu_idle{cpu=\"cpu0\"}");
        (await agent.Api.Put("/v1/kv/k", "v")).Expect(200);
        Assert.DoesNotContain("rpc_server_call", (await agent.Api.Get(Prometheus)).Text, StringComparison.Ordinal);

        await File.WriteAllTextAsync(agent.ConfigFile, Config.Replace("[]", """["+consul.rpc.server.call"]""", StringComparison.Ordinal));
        (await agent.Api.Put("/v1/agent/reload")).Expect(200);
        (await agent.Api.Put("/v1/kv/k", "w")).Expect(200);
        (await agent.Api.Get("/v1/kv/k")).Expect(200);
        string[] counts = [.. (await agent.Api.Get(Prometheus)).Text.Split('\n')
            .Where(static line => line.StartsWith("consul_rpc_server_call_count", StringComparison.Ordinal))];
        string write = Assert.Single(counts, static line => line.Contains("KVS.Apply", StringComparison.Ordinal));
        Assert.All(
            ["errored=\"false\"", "leader=\"true\"", "request_type=\"write\"", "} 1"],
            (string part) => Assert.Contains(part, write, StringComparison.Ordinal));
        Assert.Contains(counts, static line => line.Contains("KVS.Get", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Server_does_not_start_after_a_long_downtime_until_the_operator_confirms()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Flags = [.. s_newer, "-hcl=server_rejoin_age_max = \"168h\""] });
        string file = Path.Combine(agent.DataDir, "raft", "last-seen");
        (await agent.Api.Put("/v1/kv/k", "v")).Expect(200);
        await Until.True(() => File.Exists(file));
        await agent.KillAsync();
        await agent.RestartAsync();
        await agent.KillAsync();

        await File.WriteAllTextAsync(file, $"{DateTimeOffset.UtcNow.AddDays(-8):u}\n");
        agent.Start();
        Assert.Equal(1, await agent.WaitForExit());
        Assert.Contains("server_rejoin_age_max (168h0m0s)", agent.Output.Text, StringComparison.Ordinal);
        Assert.Contains($"delete only the file \"{file}\"", agent.Output.Text, StringComparison.Ordinal);

        File.Delete(file);
        await agent.RestartAsync();
        await SeesAsync(agent, "/v1/kv/k?raw", "v");
    }

    private static JsonElement Find(JsonElement root, string path) =>
        path.Split('.').Aggregate(root, static (element, name) => element.GetProperty(name));

    private static Task SeesAsync(Agent agent, string target, params string[] parts) => Until.True(
        async () => await agent.Api.Get(target) is { Status: 200, Text: var text }
            && parts.All(part => text.Contains(part, StringComparison.Ordinal)),
        $"{target} contains {string.Join(", ", parts)}");
}
