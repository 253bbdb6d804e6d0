using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

public sealed class RequestLimitTests
{
    [Fact]
    public async Task Permissive_limits_count_and_a_reload_enforces_them_while_clients_retry()
    {
        using var cluster = new Cluster();
        Agent server = await cluster.ServerAsync("s1", """ "telemetry":{"prometheus_retention_time":"1h"},"limits":{"request_limits":{"mode":"permissive","read_rate":0,"write_rate":0}} """);
        Agent client = await cluster.JoinedClientAsync("c1", server);
        (await client.Api.Put("/v1/kv/a", "1")).Expect(200);
        Assert.Contains("limit_type=\"global/write\"", await MetricsAsync(server, "KVS.Apply"), StringComparison.Ordinal);

        await SetModeAsync(server, "permissive", "enforcing");
        OverloadTableTests.AssertRow("limits.request_limits", await server.Api.Get("/v1/kv/a"));
        (await server.Api.Put("/v1/kv/a", "2")).Expect(503);
        Task<AgentResponse> read = client.Api.Get("/v1/catalog/nodes"), write = client.Api.Put("/v1/session/create", """{"Node":"s1"}""");
        await MetricsAsync(server, "Catalog.ListNodes");
        await MetricsAsync(server, "Session.Apply");
        await SetModeAsync(server, "enforcing", "disabled");
        (await read).Expect(200);
        (await write).Expect(200);
    }

    /// <summary>Waits until a method has exceeded a limit.</summary>
    private static async Task<string> MetricsAsync(Agent server, string method)
    {
        string metrics = "";
        await Until.True(
            async () => (metrics = (await server.Api.Get("/v1/agent/metrics?format=prometheus")).Text).Contains($"op=\"{method}\"", StringComparison.Ordinal),
            $"{method} exceeds the limit");
        return metrics;
    }

    private static async Task SetModeAsync(Agent server, string before, string after)
    {
        await File.WriteAllTextAsync(server.ConfigFile, (await File.ReadAllTextAsync(server.ConfigFile)).Replace(before, after, StringComparison.Ordinal));
        (await server.Api.Put("/v1/agent/reload")).Expect(200);
    }
}
