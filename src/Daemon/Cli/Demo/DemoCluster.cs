using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Demo;

/// <summary>Owns the agents and the files of a demo. Disposing it removes both.</summary>
internal sealed class DemoCluster : IAsyncDisposable
{
    /// <exception cref="CommandException">The temporary directory is not writable.</exception>
    public DemoCluster(DemoLayout layout, Action<string> report)
    {
        Layout = layout;
        Folder = CreateFolder();
        Agents = [.. layout.Nodes.Select(node => new DemoAgent(node, Folder, report))];
        Datacenters =
            [.. Agents.GroupBy(static agent => agent.Node.Datacenter).Select(static group => new DemoDatacenter(group.Key, [.. group]))];
    }

    public DemoLayout Layout { get; }

    public string Folder { get; }

    public IReadOnlyList<DemoAgent> Agents { get; }

    public IReadOnlyList<DemoDatacenter> Datacenters { get; }

    /// <summary>Completes when every datacenter has its agents and sample data in the catalog, and every agent can read them.</summary>
    /// <exception cref="CommandException">The start failed.</exception>
    public async Task StartAsync(CancellationToken cancellation)
    {
        // Servers start first, because their election takes the longest.
        foreach (DemoAgent agent in Agents.OrderByDescending(static agent => agent.Node.IsServer))
        {
            await File.WriteAllTextAsync(agent.ConfigFile, Layout.FormatConfig(agent.Node), cancellation);
            agent.Launch();
        }

        var wait = new DemoWait(Agents, cancellation);
        await Task.WhenAll(Datacenters.Select((datacenter, index) => PrepareAsync(datacenter, index + 1, wait)));
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Agents.Select(static agent => agent.DisposeAsync().AsTask()));
        if (Directory.Exists(Folder)) Directory.Delete(Folder, recursive: true);
    }

    private async Task PrepareAsync(DemoDatacenter datacenter, int number, DemoWait wait)
    {
        await wait.RetryAsync(async token => await datacenter.FindLeaderAsync(token) is null ? $"{datacenter.Name} has no leader" : null);
        await RemoteSampleData.WriteAsync(datacenter.Leader!.Node, datacenter.Servers[0].Node, number, wait);
        await Task.WhenAll(Agents.Select(agent => wait.RetryAsync(token => CheckCatalogAsync(agent, datacenter, token))));
    }

    private static async Task<string?> CheckCatalogAsync(DemoAgent reader, DemoDatacenter datacenter, CancellationToken cancellation)
    {
        string[]? nodes = await reader.QueryAsync(
            "/v1/catalog/nodes", new QueryText().Add("dc", datacenter.Name),
            static list => list.Items().Select(static node => node.Text("Node")).ToArray(), cancellation);
        if (nodes is null) return $"{reader.Name} cannot read the catalog of {datacenter.Name}";
        return datacenter.Agents.FirstOrDefault(agent => !nodes.Contains(agent.Name)) is { } missing
            ? $"{missing.Name} has not joined" : null;
    }

    private static string CreateFolder()
    {
        try
        {
            return Directory.CreateTempSubdirectory("consul-fast-demo-").FullName;
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            string parent = Path.GetTempPath();
            throw new CommandException(
                $"cannot create a directory in {parent}: {GoErrors.Reason(ex, parent)}. Set TMPDIR to a writable directory.");
        }
    }
}
