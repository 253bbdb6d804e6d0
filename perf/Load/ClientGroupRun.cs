using System.Diagnostics;

namespace Consul.Fast.Perf.Load;

/// <summary>
/// Runs one group of simulated clients for <c>perf/compare</c>, which starts a process per server to stay within the open file limit.
/// </summary>
/// <remarks>
/// The process prints <c>ready</c> when its clients are running. For each input line, it prints <c>waiting</c>, and then the time on the
/// system's monotonic clock, in seconds, at which the next change reached its last client. At the end of the input, it prints the number
/// of clients that lost their session or registration.
/// </remarks>
internal static class ClientGroupRun
{
    /// <summary>Few enough that no TLS handshake times out while the servers and the load generators saturate the machine.</summary>
    private const int ConcurrentDials = 32;

    public static async Task ExecuteAsync(LoadOptions options)
    {
        await using var group = new ClientGroup(options);
        await group.EachAsync(static client => client.RegisterAsync(), ConcurrentDials);
        await group.StartAsync();
        Console.WriteLine("ready");

        while (await ReadLineAsync() is not null)
        {
            Task<long[]> arrivals = group.ExpectChangeAsync();
            Console.WriteLine("waiting");
            Console.WriteLine(FormattableString.Invariant($"{(double)(await arrivals).Max() / Stopwatch.Frequency:F6}"));
        }

        Console.WriteLine(await group.StopAsync());
    }

    /// <summary>Console input blocks its thread, so it is read outside the thread pool.</summary>
    public static Task<string?> ReadLineAsync() =>
        Task.Factory.StartNew(Console.ReadLine, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}
