using System.Diagnostics;

namespace Consul.Fast.Perf.Load;

/// <summary>Runs simulated sidecars for <c>perf/compare</c>, which registers them as <c>proxy-0</c>, <c>proxy-1</c> and so on.</summary>
internal static class ProxiesRun
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(10);

    /// <summary>
    /// Prints <c>ready</c> when all proxies are configured. Each input line is then an IP address, for which the method prints
    /// <c>waiting</c>, and the time on the system's monotonic clock, in seconds, at which the address reached the last proxy.
    /// </summary>
    public static async Task ExecuteAsync(LoadOptions options)
    {
        SimulatedProxy[] proxies = [.. Enumerable.Range(0, options.Connections).Select(static i => new SimulatedProxy($"proxy-{i}"))];
        List<Task> streams = [];
        foreach (SimulatedProxy proxy in proxies)
            streams.Add(FollowAsync(proxy, await GrpcConnection.OpenAsync(options.Host, options.Port)));
        Task failed = Task.WhenAny(streams).Unwrap();

        await WaitAsync(Task.WhenAll(proxies.Select(static proxy => proxy.Configured)), failed);
        Console.WriteLine("ready");
        while (await ClientGroupRun.ReadLineAsync() is { } address)
        {
            Task<long[]> arrivals = Task.WhenAll([.. proxies.Select(proxy => proxy.ExpectAsync(address))]);
            Console.WriteLine("waiting");
            await WaitAsync(arrivals, failed);
            Console.WriteLine(FormattableString.Invariant($"{(double)(await arrivals).Max() / Stopwatch.Frequency:F6}"));
        }
    }

    private static async Task WaitAsync(Task step, Task failed) => await await Task.WhenAny(step, failed).WaitAsync(s_timeout);

    private static async Task FollowAsync(SimulatedProxy proxy, GrpcConnection connection)
    {
        using (connection) throw new IOException($"An xDS stream has ended: {await proxy.FollowAsync(connection)}");
    }
}
