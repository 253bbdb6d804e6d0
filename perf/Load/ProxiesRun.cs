using System.Diagnostics;

namespace Consul.Fast.Perf.Load;

/// <summary>Runs simulated sidecars for <c>perf/compare</c>, which registers them as <c>proxy-0</c>, <c>proxy-1</c> and so on.</summary>
/// <remarks>
/// The process prints <c>ready</c> when all proxies are configured. Each input line is an IP address. The process then prints
/// <c>waiting</c>, and the time on the system's monotonic clock, in seconds, at which the address reached the last proxy.
/// </remarks>
internal static class ProxiesRun
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(3);

    public static async Task ExecuteAsync(LoadOptions options)
    {
        SimulatedProxy[] proxies = [.. Enumerable.Range(0, options.Connections).Select(static _ => new SimulatedProxy())];
        for (int i = 0; i < proxies.Length; i++) await proxies[i].ConnectAsync(options.Host, options.Port, $"proxy-{i}");
        await Task.WhenAll(proxies.Select(static proxy => proxy.Configured)).WaitAsync(s_timeout);
        Console.WriteLine("ready");

        while (await ClientGroupRun.ReadLineAsync() is { } address)
        {
            Task<long[]> arrivals = Task.WhenAll([.. proxies.Select(proxy => proxy.ExpectAsync(address))]);
            Console.WriteLine("waiting");
            long last = (await arrivals.WaitAsync(s_timeout)).Max();
            Console.WriteLine(FormattableString.Invariant($"{(double)last / Stopwatch.Frequency:F6}"));
        }

        foreach (SimulatedProxy proxy in proxies) proxy.Dispose();
    }
}
