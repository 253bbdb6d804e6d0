namespace Consul.Fast.Perf.Load;

/// <summary>Runs simulated dataplanes for <c>perf/compare</c>, which registers their proxies and creates their auth method.</summary>
/// <remarks>
/// The process prints <c>bootstrapped</c> when all dataplanes have their bootstrap parameters. The first input line starts all proxies
/// together, and <see cref="ProxyGroup"/> describes what follows. At the end of the input, the dataplanes log out, and the process prints
/// how often they have switched servers.
/// </remarks>
internal static class DataplanesRun
{
    /// <summary>Few enough that no TLS handshake times out while the servers and the load generator saturate the machine.</summary>
    private const int ConcurrentStarts = 64;

    public static async Task ExecuteAsync(LoadOptions options)
    {
        using var settings = new DataplaneSettings(options);
        using var stop = new CancellationTokenSource();
        var startProxies = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var failure = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        SimulatedDataplane[] dataplanes = [.. Enumerable.Range(0, options.Connections).Select(i => new SimulatedDataplane(i, settings))];
        var running = new Task[dataplanes.Length];
        var group = new ProxyGroup([.. dataplanes.Select(static dataplane => dataplane.Proxy)], failure.Task);

        var starts = new ParallelOptions { MaxDegreeOfParallelism = ConcurrentStarts };
        await group.WaitAsync(Parallel.ForAsync(0, dataplanes.Length, starts, (i, _) =>
        {
            running[i] = RunAsync(dataplanes[i]);
            return new ValueTask(dataplanes[i].Bootstrapped);
        }));
        Console.WriteLine("bootstrapped");

        await ClientGroupRun.ReadLineAsync();
        startProxies.SetResult();
        await group.ReportChangesAsync();
        await stop.CancelAsync();
        await group.WaitAsync(Task.WhenAll(running));
        if (failure.Task.IsCompleted) await failure.Task;
        Console.WriteLine(dataplanes.Sum(static dataplane => dataplane.Switches));

        async Task RunAsync(SimulatedDataplane dataplane)
        {
            try
            {
                await dataplane.RunAsync(startProxies.Task, stop.Token);
            }
            catch (Exception ex)
            {
                failure.TrySetException(ex);
            }
        }
    }
}
