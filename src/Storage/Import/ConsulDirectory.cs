using Consul.Fast.Consensus;
using Consul.Fast.Consensus.Node;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Import.Core;
using Consul.Fast.Storage.Log;
using Consul.Fast.Storage.Snapshots;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Storage.Import;

/// <summary>
/// The Raft directory of a stopped Consul server, which is only read. Consul cannot start on it until this is disposed. Not thread safe.
/// </summary>
/// <remarks>
/// All members throw <see cref="InvalidDataException"/> for damage, a gap or unknown content, and name the file or the entry.
/// </remarks>
public sealed class ConsulDirectory : IDisposable
{
    /// <summary>Makes Consul itself apply the log, so that only a snapshot remains to be read. That needs a leader.</summary>
    public const string Remedy = "Start Consul again on a quorum of the servers, including this one. Once it has a leader, run "
        + "\"consul snapshot save -stale backup.snap\" on each server, at its own address. Only then stop Consul, and try again";

    private const ulong ProgressInterval = 100_000;

    /// <summary>The range of minor versions whose rules were compared with this binary's.</summary>
    private static readonly Version s_oldest = new(1, 10), s_newest = new(1, 21);

    private readonly ConsulLog _log;
    private readonly ConsulSnapshot? _snapshot;
    private readonly ClusterConfiguration _servers;
    private readonly ServerVersions _logVersions = new();
    private readonly SortedSet<string> _warnings = new(StringComparer.Ordinal);

    private ConsulDirectory(string directory, ConsulLog log)
    {
        (Location, _log, _snapshot) = (directory, log, ConsulSnapshot.FindLatest(directory));
        var tail = new TailScan(_snapshot?.Meta);
        foreach (LogEntry entry in ListCommands(tail))
        {
            if (entry is { Data.IsEmpty: false, Extensions.IsEmpty: true })
                _logVersions.Observe(RaftCommands.GetType(entry.Data.Span), entry.Data.Span[1..], entry.Index);
        }

        if (tail.StaleIndex is { } stale) _warnings.Add($"the entries from {stale} on are from an earlier term, and are dropped");
        (Position, _servers) = (tail.Position, tail.Servers);
    }

    public string Location { get; }

    public ConsulPosition Position { get; }

    /// <summary>The file with which an operator replaces the servers.</summary>
    public string PeersFile => Path.Combine(Location, "peers.json");

    /// <summary>Reads the whole log behind the latest snapshot, without applying it.</summary>
    /// <exception cref="DataDirectoryInUseException">Consul is running.</exception>
    /// <exception cref="IOException">A file cannot be read.</exception>
    public static ConsulDirectory Open(string raftDirectory)
    {
        var log = new ConsulLog(raftDirectory);
        try
        {
            return new ConsulDirectory(raftDirectory, log);
        }
        catch
        {
            log.Dispose();
            throw;
        }
    }

    /// <summary>Returns the last Raft configuration, or the servers of <see cref="PeersFile"/> if that file exists.</summary>
    public ClusterConfiguration ReadServers() => File.Exists(PeersFile) ? PeersRecovery.ReadFile(PeersFile) : _servers;

    /// <summary>Returns a warning if <see cref="PeersFile"/> omits voters, or else null.</summary>
    public string? DescribeReplacedVoters()
    {
        ClusterConfiguration chosen = ReadServers();
        string[] voters = _servers.ListVoterIds();
        string[] omitted = [.. voters.Where(id => !chosen.IsVoter(id))];
        if (omitted.Length == 0) return null;
        string risk = 2 * omitted.Length < voters.Length ? "" : "; the others are not a quorum, so acknowledged writes may be lost";
        return $"{PeersFile} omits {omitted.Length} of Consul's {voters.Length} voters ({string.Join(", ", omitted)}){risk}";
    }

    /// <summary>Returns the version of Consul's voters, or null if the catalog has none.</summary>
    public Version? FindVersion()
    {
        var versions = new ServerVersions();
        _snapshot?.FindVersions(versions);
        versions.Append(_logVersions);
        return versions.Find(_servers.ListVoterIds());
    }

    /// <summary>Restores the snapshot, applies the log, and writes the resulting state to a temporary file.</summary>
    /// <param name="progress">Receives the index of the last applied entry: after the snapshot, and then at intervals.</param>
    /// <exception cref="SnapshotFileException">The temporary file cannot be created or written.</exception>
    public ReadSnapshot Replay(string temporaryDirectory, Action<ulong>? progress = null, CancellationToken cancellation = default)
    {
        _snapshot?.Verify(cancellation);
        Version? version = FindVersion();
        var replay = new LogReplay(_snapshot?.Restore(_warnings), version);
        ulong reported = Position.SnapshotIndex;
        if (_snapshot is not null) progress?.Invoke(reported);
        foreach (LogEntry entry in ListCommands(new TailScan(_snapshot?.Meta)))
        {
            cancellation.ThrowIfCancellationRequested();
            replay.Apply(entry);
            if (entry.Index - reported >= ProgressInterval) progress?.Invoke(reported = entry.Index);
        }

        List<string> notes = [];
        _warnings.UnionWith(replay.Warnings);
        if (version is not null && (version < s_oldest || new Version(version.Major, version.Minor) > s_newest))
        {
            string relation = version < s_oldest ? $"older than {s_oldest}" : $"newer than {s_newest}";
            _warnings.Add($"Consul {version} is {relation}, and may apply its log by other rules. To be certain, run \"consul "
                + "snapshot save -stale\" on each server immediately before stopping Consul, which leaves almost nothing to replay");
        }

        if (replay.HasChangedVirtualIps) notes.Add("virtual IPs that were assigned since Consul's last snapshot may have changed");
        FileStream state = Write(replay.Capture(), temporaryDirectory, cancellation);
        string id = FormattableString.Invariant($"{Position.Term}-{Position.Index}");
        var meta = new SnapshotMeta(id, Position.Index, Position.Term, _servers, ConfigurationIndex: 1, state.Length);
        return new ReadSnapshot(meta, state) { Warnings = [.. _warnings], Notes = notes };
    }

    public void Dispose() => _log.Dispose();

    private IEnumerable<LogEntry> ListCommands(TailScan tail) => tail.ListCommands(_log.Read(tail.Position.Index, _warnings));

    private static FileStream Write(StateCapture capture, string temporaryDirectory, CancellationToken cancellation)
    {
        FileStream? state = SnapshotArchiveReader.CreateTemporaryFile(temporaryDirectory, bufferSize: 0);
        try
        {
            capture.WriteTo(state, cancellation);
            state.Position = 0;
            (FileStream written, state) = (state, null);
            return written;
        }
        catch (IOException ex)
        {
            throw new SnapshotFileException($"failed to write a temporary file in {temporaryDirectory}: {GoErrors.Reason(ex)}", ex);
        }
        finally
        {
            state?.Dispose();
        }
    }
}
