using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Import;
using Consul.Fast.Storage.Log;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Snapshots;

namespace Consul.Fast.Daemon.Compatibility;

/// <summary>Decides whether a server may start on a data directory with Consul's Raft data, and words the errors. Writes nothing.</summary>
internal static class ImportCheck
{
    public const string FileRemedy = "Make sure that the agent's user owns data_dir and that its disk has free space, and try again";

    private const string DataRemedy = ConsulDirectory.Remedy + ". If that fails too, copy this server's identity to a new data_dir with "
        + "\"consul-fast migrate check -copy-to\", and start there: the server receives the state from a running cluster, or restores it "
        + "with -restore=backup.snap. Servers that wait for this one import without it once their raft/peers.json omits it";

    /// <param name="restores">Whether the server has <c>-restore</c>.</param>
    /// <returns>The servers of Consul's Raft configuration if the import is pending; otherwise null.</returns>
    /// <exception cref="ConfigException">Consul is running, its log is damaged, or the server would have to choose a history.</exception>
    public static ClusterConfiguration? Run(string directory, bool restores) => Explain(directory, () =>
    {
        string standard = DataLayout.StandardDirectory(directory), imported = DataLayout.ImportedDirectory(directory);
        if (DataLayout.HasImportedState(directory) && DataLayout.RaftDirectory(directory) != imported)
            throw Reject(directory, $"both {standard} and {imported} hold a log of Consul.Fast", "Move the outdated one out of data_dir");
        ImportRecord? record = ReadRecord(directory);
        ImportStage stage = DataLayout.GetStage(directory);
        if (stage == ImportStage.None) return null;
        if (stage == ImportStage.Pending && restores)
        {
            throw Reject(directory, "-restore names another state, which may lack Consul's last writes",
                $"To continue with Consul's data, remove -restore. To restore the snapshot instead, move only {standard} out of data_dir");
        }

        using ConsulDirectory consul = Explain(directory, () => ConsulDirectory.Open(standard), isImported: stage != ImportStage.Pending);
        if (stage == ImportStage.Pending) return ReadServers(directory, consul);
        if (record is null) throw RejectTwoHistories(directory, "no import is recorded");
        if ((record.Term, record.Index) != (consul.Position.Term, consul.Position.Index))
        {
            string shorter = consul.Position.Index < record.Index ? "; a shorter log may be that of a new, empty cluster" : "";
            throw RejectTwoHistories(directory, $"Consul has run since the import (its log ended at term {record.Term}, index "
                + $"{record.Index}, and now ends at term {consul.Position.Term}, index {consul.Position.Index}{shorter})");
        }

        // A server with peers receives the state from them again.
        if (stage == ImportStage.Done || record.Status == ImportStatus.Following) return null;
        if (ReadServers(directory, consul).ListVoterIds().Any(id => id != record.Importer)) return null;
        throw Reject(directory, $"it was imported before, but {imported}, which has the writes since, has lost its data",
            $"Put that directory back, or move {standard} out of data_dir to start empty, in a running cluster or with -restore. To "
            + $"import Consul's data again and lose those writes, delete {ImportRecord.GetPath(directory)}");
    });

    /// <summary>Returns the ID that the agent is going to have, without creating one; empty if it would be new.</summary>
    /// <param name="configured">The setting <c>node_id</c>.</param>
    public static string FindNodeId(string directory, string configured) => Explain(directory, () =>
    {
        string file = Path.Combine(directory, "node-id");
        return (configured.Length > 0 || !File.Exists(file) ? configured : File.ReadAllText(file).Trim()).ToLowerInvariant();
    });

    /// <summary>Returns why a server could never take part in an import, as the rest of a sentence about the data, or null.</summary>
    /// <param name="nodeId">See <see cref="FindNodeId"/>.</param>
    public static string? CheckVoters(ClusterConfiguration servers, string nodeId) =>
        servers.ListVoterIds().Length == 0
            ? "cannot be imported, because the server has never been in a cluster; move the raft directory out of data_dir"
        : nodeId.Length == 0
            ? "cannot be imported without the server's node ID; put the file node-id back, or set node_id. "
                + $"The voters are [{string.Join(", ", servers.ListVoterIds())}]"
        : null;

    /// <exception cref="ConfigException">The state's content needs a higher level than the server allows.</exception>
    public static void CheckLevel(string directory, StateFeature content, int? maxStateLevel)
    {
        if (!(content.Level > maxStateLevel)) return;
        throw Reject(directory, $"its {content.Name} need state level {content.Level}, but max_state_level is {maxStateLevel}",
            "Raise or remove max_state_level");
    }

    /// <summary>Runs a step that reads Consul's data, and adds the remedy to its errors.</summary>
    /// <param name="isImported">Whether Consul's data is only read to compare its position.</param>
    public static T Explain<T>(string directory, Func<T> step, bool isImported = false)
    {
        try
        {
            return step();
        }
        catch (DataDirectoryInUseException ex)
        {
            throw new ConfigException(Reject(directory, ex.Message, "Stop Consul first").Message, ex);
        }
        catch (Exception ex) when (ex is InvalidDataException or SnapshotFileException || GoErrors.IsFileError(ex))
        {
            throw isImported ? RejectTwoHistories(directory, $"Consul may have run since the import ({ex.Message})")
                : Reject(directory, ex.Message, ex is InvalidDataException or FileNotFoundException ? DataRemedy : FileRemedy);
        }
    }

    public static ConfigException Reject(string directory, string cause, string remedy) =>
        new($"cannot import Consul's Raft data in data_dir \"{directory}\": {cause.TrimEnd('.')}. Consul's files are unchanged. {remedy}");

    public static ConfigException RejectTwoHistories(string directory, string cause) => new(
        $"data_dir \"{directory}\" has two histories, Consul's and Consul.Fast's, because {cause}. Nothing was changed. Choose one; the "
        + $"writes that only the other has are lost. To continue with Consul.Fast's, move {DataLayout.StandardDirectory(directory)} out of "
        + $"data_dir. To import Consul's, move {DataLayout.ImportedDirectory(directory)} and {ImportRecord.GetPath(directory)} out");

    private static ClusterConfiguration ReadServers(string directory, ConsulDirectory consul)
    {
        try
        {
            return consul.ReadServers();
        }
        catch (InvalidDataException ex)
        {
            throw Reject(directory, ex.Message, $"Correct or delete {consul.PeersFile}");
        }
    }

    private static ImportRecord? ReadRecord(string directory)
    {
        try
        {
            return ImportRecord.Read(directory);
        }
        catch (InvalidDataException ex)
        {
            throw new ConfigException(
                $"{ex.Message}. Put back a copy of it, or delete it and set api_version in the configuration. Without the file, a server "
                + "that has both raft and raft-fast asks you to choose one", ex);
        }
    }
}
