using Consul.Fast.Daemon.Pools;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Pools;

public sealed class KnownClustersTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("known-clusters-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void Only_a_recovery_of_its_own_cluster_abandons_a_server()
    {
        var lost = new ClusterIdentity(null, NullLogger.Instance);
        lost.Learn(ClusterId.Create());
        string recovered = ClusterId.CreateSuccessor(ClusterId.CreateSuccessor(lost.Id));
        foreach (string other in (string[])["", "x", "ffffffff-ffff-4fff-ffff-ffffffffffff", lost.Id]) lost.Known.Observe(other);
        Assert.False(lost.IsAbandoned);
        lost.Known.Observe(recovered);
        lost.Known.Observe(lost.Id);
        Assert.True(lost.IsAbandoned);
        Assert.True(ClusterId.Supersedes(lost.CreateSuccessorId(), recovered));
        Assert.NotEqual(lost.CreateSuccessorId(), lost.CreateSuccessorId());
        Assert.Null(lost.Replace(recovered));
        Assert.False(lost.IsAbandoned);
    }

    [Fact]
    public async Task Recovery_is_remembered_after_a_restart_and_damaged_lines_are_ignored()
    {
        string path = Path.Combine(_folder.FullName, "known-clusters"), old = ClusterId.Create(), recovered = ClusterId.CreateSuccessor(old);
        var known = new KnownClusters(path, NullLogger.Instance);
        known.Observe(old);
        known.Observe(recovered);
        await known.Flushed;
        await File.AppendAllTextAsync(path, "\0\0garbage\n");
        var restarted = new KnownClusters(path, NullLogger.Instance);
        Assert.Equal([recovered], restarted.Ids);
        Assert.Equal((true, false), (restarted.IsSuperseded(old), restarted.IsSuperseded(recovered)));
    }

    [Fact]
    public async Task Failed_writes_are_reported()
    {
        var log = new LogLines();
        string missing = Path.Combine(_folder.FullName, "missing", "file");
        var identity = new ClusterIdentity(missing, log, missing);
        Assert.StartsWith($"failed to write {missing}", identity.Replace(ClusterId.Create()), StringComparison.Ordinal);
        Assert.Equal("", identity.Id);
        identity.Known.Observe(ClusterId.Create());
        await identity.Known.Flushed;
        Assert.StartsWith("Error: failed to save the known cluster IDs", Assert.Single(log.Lines), StringComparison.Ordinal);
    }
}
