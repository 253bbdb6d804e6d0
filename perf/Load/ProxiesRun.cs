namespace Consul.Fast.Perf.Load;

/// <summary>
/// Runs simulated sidecars for <c>perf/compare</c>, which registers them as <c>proxy-0</c>, <c>proxy-1</c> and so on.
/// <see cref="ProxyGroup"/> describes the input and the output.
/// </summary>
internal static class ProxiesRun
{
    public static async Task ExecuteAsync(LoadOptions options)
    {
        SimulatedProxy[] proxies = [.. Enumerable.Range(0, options.Connections).Select(static i => new SimulatedProxy($"proxy-{i}"))];
        List<Task> streams = [];
        foreach (SimulatedProxy proxy in proxies)
            streams.Add(FollowAsync(proxy, await GrpcConnection.OpenAsync(options.Host, options.Port, prefix: [])));
        await new ProxyGroup(proxies, Task.WhenAny(streams).Unwrap()).ReportChangesAsync();
    }

    private static async Task FollowAsync(SimulatedProxy proxy, GrpcConnection connection)
    {
        using (connection) throw new IOException($"An xDS stream has ended: {await proxy.FollowAsync(connection)}");
    }
}
