using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Log;
using Consul.Fast.Storage.Snapshots;

namespace Consul.Fast.Storage.Import;

/// <summary>How far a server has taken over Consul's Raft data.</summary>
public enum ImportStage
{
    /// <summary>The data directory has no Raft data of Consul.</summary>
    None,

    /// <summary>The server has neither imported Consul's data nor agreed that another server does.</summary>
    Pending,

    /// <summary>The data was imported, but this server does not have the state. It must neither import nor bootstrap.</summary>
    Following,

    /// <summary>The server has its own state beside Consul's data.</summary>
    Done,
}

/// <summary>Where a server's Raft data is. Consul's directory is never written, so a server that imports it uses another.</summary>
public static class DataLayout
{
    /// <summary>The first version that enables the service mesh by default.</summary>
    private static readonly Version s_newestApi = new(1, 14);

    /// <summary>Returns the directory that Consul uses, as does every server that has not imported Consul's data.</summary>
    public static string StandardDirectory(string dataDirectory) => Path.Combine(dataDirectory, "raft");

    /// <summary>Returns the directory that a server uses from the import on, even after Consul's directory is removed.</summary>
    public static string ImportedDirectory(string dataDirectory) => Path.Combine(dataDirectory, "raft-fast");

    /// <summary>Returns the directory for this server's log and snapshots.</summary>
    public static string RaftDirectory(string dataDirectory)
    {
        string standard = StandardDirectory(dataDirectory);
        bool isImported = !ForeignData.HoldsLog(standard)
            && (File.Exists(ImportRecord.GetPath(dataDirectory)) || HasImportedState(dataDirectory) || HasConsulData(dataDirectory));
        return isImported ? ImportedDirectory(dataDirectory) : standard;
    }

    public static bool HasConsulData(string dataDirectory) => ForeignData.Find(StandardDirectory(dataDirectory)) is not null;

    /// <summary>Returns whether <see cref="ImportedDirectory"/> has a snapshot, even a damaged one. Every import creates one.</summary>
    public static bool HasImportedState(string dataDirectory)
    {
        string snapshots = Path.Combine(ImportedDirectory(dataDirectory), FileSnapshotStore.DirectoryName);
        return Directory.Exists(snapshots)
            && Directory.EnumerateDirectories(snapshots).Any(static path => FileSnapshotStore.IsId(Path.GetFileName(path)));
    }

    /// <exception cref="InvalidDataException">The <see cref="ImportRecord"/> is damaged.</exception>
    public static ImportStage GetStage(string dataDirectory)
    {
        if (!HasConsulData(dataDirectory)) return ImportStage.None;
        if (HasImportedState(dataDirectory)) return ImportStage.Done;
        return ImportRecord.Read(dataDirectory) is null or { Status: ImportStatus.Importing } ? ImportStage.Pending : ImportStage.Following;
    }

    /// <summary>Returns whether a server's state is, or is about to be, imported from Consul 1.14 or later.</summary>
    public static bool UsesNewestApi(string dataDirectory)
    {
        string standard = StandardDirectory(dataDirectory);
        bool isPending = false;
        try
        {
            isPending = GetStage(dataDirectory) == ImportStage.Pending;
            if (!isPending) return ImportRecord.Read(dataDirectory)?.UsesNewestApi == true;
            using ConsulDirectory consul = ConsulDirectory.Open(standard);
            return UsesNewestApi(dataDirectory, consul);
        }
        catch (Exception ex) when (ex is InvalidDataException || GoErrors.IsFileError(ex))
        {
            // The start reports this error. Commands that only check the configuration also run while Consul does.
            return isPending && ForeignData.IsOfNewerConsul(dataDirectory, standard);
        }
    }

    /// <summary>Returns whether Consul's data is from version 1.14 or later.</summary>
    public static bool UsesNewestApi(string dataDirectory, ConsulDirectory consul)
    {
        ArgumentNullException.ThrowIfNull(consul);
        return consul.FindVersion() is { } version ? version >= s_newestApi : ForeignData.IsOfNewerConsul(dataDirectory, consul.Location);
    }
}
