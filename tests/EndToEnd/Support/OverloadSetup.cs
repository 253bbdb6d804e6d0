using System.Globalization;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>The agent settings and the data of the overload tests.</summary>
internal static class OverloadSetup
{
    /// <summary>An expensive read. Indented JSON is not cached, so the agent encodes it for every request.</summary>
    public const string LargeList = "/v1/kv/app/?recurse&pretty";

    public const int Keys = 6400;

    private const int KeysPerTransaction = 64;

    /// <summary>An agent that rejects reads as early as possible, and has the same number of slots on every machine.</summary>
    public static AgentOptions Options => new()
    {
        Config = """{"limits":{"overload_max_delay":"1ms"},"telemetry":{"prometheus_retention_time":"1h"}}""",
        Environment = new() { ["DOTNET_PROCESSOR_COUNT"] = "2" },
    };

    /// <summary>Returns how many requests have waited in an agent's queue.</summary>
    public static async Task<int> CountQueuedAsync(Api agent) =>
        (await agent.Get("/v1/agent/metrics?format=prometheus")).Expect(200).Text.Split('\n')
        .Where(static line => line.StartsWith("consul_overload_delay_count ", StringComparison.Ordinal))
        .Sum(static line => int.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture));

    public static async Task WriteKeysAsync(Api server, string query = "")
    {
        foreach (int[] keys in Enumerable.Range(0, Keys).Chunk(KeysPerTransaction))
        {
            string operations = string.Join(',', keys.Select(static key => $$$"""{"KV":{"Verb":"set","Key":"app/{{{key}}}"}}"""));
            (await server.Put($"/v1/txn?{query}", $"[{operations}]")).Expect(200);
        }
    }
}
