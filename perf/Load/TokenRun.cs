using System.Diagnostics;
using Consul.Fast.Daemon.Cli.Bench;

namespace Consul.Fast.Perf.Load;

/// <summary>
/// Creates and uses many tokens, each with its own policy, and measures the memory per token. The agent must have ACLs enabled.
/// </summary>
internal static class TokenRun
{
    /// <summary>The agent returns memory to the OS after an idle period.</summary>
    private static readonly TimeSpan s_settle = TimeSpan.FromSeconds(40);

    public static async Task<LoadReport> ExecuteAsync(LoadOptions options)
    {
        long? before = options.Use()?.Memory;
        var meter = new Meter(options);
        var recorder = new Recorder();
        using BenchConnection connection = await HttpConnection.OpenAsync(options);
        await connection.QueryAsync(Requests.Put($"/v1/kv/{Requests.Key}", options.ValueBytes));
        for (int round = 0; round < options.Rounds; round++)
        {
            string name = $"load-{round}";
            string rules = $$"""key_prefix \"load/\" { policy = \"read\" } service \"{{name}}\" { policy = \"write\" }""";
            string secret = Guid.NewGuid().ToString();
            byte[][] requests =
            [
                Requests.Put("/v1/acl/policy", $$"""{"Name":"{{name}}","Rules":"{{rules}}"}"""),
                Requests.Put("/v1/acl/token", $$"""{"SecretID":"{{secret}}","Policies":[{"Name":"{{name}}"}]}"""),
                Requests.Get($"/v1/kv/{Requests.Key}", secret),
            ];
            foreach (byte[] request in requests)
            {
                long begin = Stopwatch.GetTimestamp();
                await connection.QueryAsync(request);
                recorder.Add(begin, succeeded: true);
            }
        }

        LoadReport report = meter.Report(recorder);
        await Task.Delay(s_settle);
        return report with { TokenBytes = (double?)(options.Use()?.Memory - before) / options.Rounds };
    }
}
