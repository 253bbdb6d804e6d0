using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Server;
using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Snapshots;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Leader;

/// <summary>Checks that a cluster keeps the same ID for the lifetime of its Raft log.</summary>
public sealed class ClusterIdAssignerTests : IAsyncLifetime, IDisposable
{
    private const string Other = "22222222-0000-0000-0000-000000000000";

    private readonly TimerWheel _timers = new();
    private readonly StateStore _store;
    private readonly FakeConsensus _raft;
    private readonly string _folder = Directory.CreateTempSubdirectory("consul-fast-cluster-").FullName;
    private readonly ClusterIdentity _identity;
    private readonly ClusterIdAssigner _naming;
    private volatile bool _isComplete = true;
    private volatile int _polls;

    public ClusterIdAssignerTests()
    {
        _store = new StateStore(new WatchHub(_timers), TimeProvider.System);
        _raft = new FakeConsensus(_store, new MemorySnapshotStore(TimeProvider.System));
        _identity = Open();
        _naming = new ClusterIdAssigner(_store, new CommandProposer(_raft), _identity, IsComplete, TimeProvider.System, NullLogger.Instance);
    }

    private string? Stored => _store.Current.SystemMetadata(SystemMetadataEntry.ClusterId, null);

    public ValueTask InitializeAsync() => default;

    public async ValueTask DisposeAsync()
    {
        await _naming.DisposeAsync();
        Dispose();
    }

    public void Dispose()
    {
        _timers.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task First_leader_assigns_the_cluster_id_and_later_leaders_keep_it()
    {
        Assert.Null(await _naming.StartAsync(default));
        string name = _identity.Id;
        Assert.True(Guid.TryParseExact(name, "D", out _));
        Assert.Equal((name, 1), (Stored, _raft.Proposals));
        var next = new ClusterIdentity(null, NullLogger.Instance);
        await using var later = new ClusterIdAssigner(
            _store, new CommandProposer(_raft), next, static () => true, TimeProvider.System, NullLogger.Instance);
        Assert.Null(await later.StartAsync(default));
        Assert.Equal((name, name, 1), (next.Id, Stored, _raft.Proposals));
    }

    [Fact]
    public async Task Follower_learns_the_id_from_the_log_and_persists_it()
    {
        _naming.Start();
        await StoreAsync(Other);
        await Until.True(() => _identity.Id.Length > 0);
        Assert.Equal((Other, Other), (_identity.Id, Open().Id));
    }

    /// <summary>A cluster that recovers from quorum loss gets a new ID, but its log still starts with the old ID.</summary>
    [Fact]
    public async Task Joining_server_adopts_the_id_only_after_catching_up()
    {
        _isComplete = false;
        _naming.Start();
        await StoreAsync(Other);
        int polls = _polls;
        await Until.True(() => _polls >= polls + 3);
        Assert.Equal("", _identity.Id);
        string later = ClusterId.Create();
        await StoreAsync(later);
        _isComplete = true;
        await Until.True(() => _identity.Id.Length > 0);
        Assert.Equal(later, _identity.Id);
    }

    [Fact]
    public async Task Restoring_a_snapshot_of_another_cluster_keeps_the_local_id()
    {
        await StoreAsync(Other);
        using var foreign = new MemoryStream();
        _store.Capture().WriteTo(foreign, default);
        _identity.Learn(ClusterId.Create());
        foreach (bool adopted in (bool[])[true, false])
        {
            foreign.Position = 0;
            _store.Restore(adopted ? _naming.Adopt(foreign) : foreign);
            Assert.Equal(adopted ? _identity.Id : Other, Stored);
            // The snapshot may have been restored by a leader that does not support cluster IDs.
            Assert.Null(await _naming.StartAsync(default));
            Assert.Equal(_identity.Id, Stored);
        }
    }

    [Fact]
    public async Task Start_fails_if_the_id_cannot_be_stored()
    {
        _raft.Role = RaftRole.Follower;
        Assert.Equal($"failed to store the cluster ID: {RaftErrors.NotLeader}", await _naming.StartAsync(default));
        Assert.Equal("", _identity.Id);
    }

    [Fact]
    public void Id_is_cleared_with_the_log_and_a_corrupt_file_is_ignored()
    {
        _identity.Learn(Other);
        Open().Forget();
        Assert.Equal("", Open().Id);
        File.WriteAllText(Path.Combine(_folder, "id"), "nonsense");
        ClusterIdentity identity = Open();
        Assert.Equal("", identity.Id);
        identity.Learn(Other);
        Assert.Equal(Other, Open().Id);
    }

    private ClusterIdentity Open() => new(Path.Combine(_folder, "id"), NullLogger.Instance);

    private async Task StoreAsync(string id) => await new CommandProposer(_raft).ProposeAsync(new SystemMetadataRequest
    {
        Op = SystemMetadataRequest.Upsert,
        Entry = new SystemMetadataEntry(SystemMetadataEntry.ClusterId, id),
    });

    private bool IsComplete()
    {
        Interlocked.Increment(ref _polls);
        return _isComplete;
    }
}
