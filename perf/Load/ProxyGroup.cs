using System.Diagnostics;

namespace Consul.Fast.Perf.Load;

/// <summary>The simulated proxies of this process, whose progress it reports to <c>perf/compare</c>.</summary>
/// <param name="failed">Ends every wait with its exception.</param>
internal sealed class ProxyGroup(IReadOnlyList<SimulatedProxy> proxies, Task failed)
{
    /// <summary>At the CA's default rate limit, 5,000 certificates take 100 s.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(10);

    /// <summary>
    /// Prints <c>ready</c> when all proxies are configured. Each input line is then an IP address, for which the method prints
    /// <c>waiting</c>, and the time on the system's monotonic clock, in seconds, at which the address reached the last proxy.
    /// </summary>
    public async Task ReportChangesAsync()
    {
        await WaitAsync(Task.WhenAll(proxies.Select(static proxy => proxy.Configured)));
        Console.WriteLine("ready");
        while (await ClientGroupRun.ReadLineAsync() is { } address)
        {
            Task<long[]> arrivals = Task.WhenAll([.. proxies.Select(proxy => proxy.ExpectAsync(address))]);
            Console.WriteLine("waiting");
            await WaitAsync(arrivals);
            Console.WriteLine(FormattableString.Invariant($"{(double)(await arrivals).Max() / Stopwatch.Frequency:F6}"));
        }
    }

    public async Task WaitAsync(Task step) => await await Task.WhenAny(step, failed).WaitAsync(s_timeout);
}
