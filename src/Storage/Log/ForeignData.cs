namespace Consul.Fast.Storage.Log;

/// <summary>Detects Raft data written by HashiCorp Consul, which uses the same directory but a different format.</summary>
public static class ForeignData
{
    /// <summary>A file in the data directory that only servers of Consul 1.15.3 and later write.</summary>
    public const string ServerMetadataFile = "server_metadata.json";

    private const string WriteAheadLog = "wal";

    /// <summary>Consul's log store: a database file or, in newer versions, a directory.</summary>
    private static readonly string[] Logs = ["raft.db", WriteAheadLog];

    /// <summary>The state file in a Consul snapshot.</summary>
    private const string SnapshotState = "state.bin";

    private static readonly EnumerationOptions Readable = new() { IgnoreInaccessible = true, RecurseSubdirectories = true };

    /// <summary>
    /// Returns the path of Consul's Raft data, or null if there is none or a Consul.Fast log has since been written next to it.
    /// </summary>
    /// <param name="directory">The directory for the log and snapshots; it is not modified.</param>
    public static string? Find(string directory)
    {
        if (!Directory.Exists(directory) || HoldsLog(directory)) return null;
        string[] snapshots = Directory.GetFiles(directory, SnapshotState, Readable);
        return Logs.Select(name => Path.Combine(directory, name)).FirstOrDefault(Path.Exists) ?? snapshots.FirstOrDefault();
    }

    /// <summary>Returns whether a Consul server's files show that its version is later than 1.14. Not every such server has them.</summary>
    public static bool IsOfNewerConsul(string dataDirectory, string raftDirectory) =>
        File.Exists(Path.Combine(dataDirectory, ServerMetadataFile)) || Directory.Exists(Path.Combine(raftDirectory, WriteAheadLog));

    /// <summary>Returns whether a directory has Consul's log, and none of Consul.Fast.</summary>
    internal static bool HoldsConsulLog(string directory) =>
        Logs.Any(name => Path.Exists(Path.Combine(directory, name))) && !HoldsLog(directory);

    /// <summary>Returns whether a directory has a log of Consul.Fast.</summary>
    internal static bool HoldsLog(string directory)
    {
        string log = Path.Combine(directory, FasterRaftLog.DirectoryName);
        return Directory.Exists(log) && Directory.EnumerateFiles(log, "*" + SegmentFiles.Suffix, Readable).Any();
    }
}
