using Consul.Fast.Daemon.Compatibility;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Net.Platform;
using Consul.Fast.Storage.Import;
using Consul.Fast.Storage.Inspection;
using Consul.Fast.Storage.Log;
using Consul.Fast.Storage.Snapshots;

namespace Consul.Fast.Daemon.Cli.Migrate;

/// <summary>What a server would do with the Raft data in Consul's data directory, which the rehearsal does not change.</summary>
/// <param name="Text">Describes the outcome.</param>
/// <param name="State">The findings in the replayed state; null if the log was not replayed.</param>
internal sealed record ImportRehearsal(ImportOutcome Outcome, string Text, ClusterInspection? State = null)
{
    /// <param name="config">Null if it is not known.</param>
    public static ImportRehearsal Run(string directory, AgentConfig? config, CancellationToken cancellation)
    {
        string raft = DataLayout.StandardDirectory(directory);
        if (new FileInfo(Path.Combine(raft, "raft.db")) is { Exists: true, Length: 0 })
            return new(ImportOutcome.Skipped, "cannot be imported, because raft.db is empty");
        try
        {
            if (ImportCheck.Run(directory, restores: false) is not { } servers) return new(ImportOutcome.Starts, "was imported already");
            string? obstacle = ImportCheck.CheckVoters(servers, ImportCheck.FindNodeId(directory, config?.Node.Id ?? ""));
            return obstacle is null
                ? ImportCheck.Explain(directory, () => Replay(directory, config?.Server.MaxStateLevel, cancellation))
                : new(ImportOutcome.Skipped, obstacle);
        }
        catch (ConfigException ex)
        {
            return ex.InnerException is DataDirectoryInUseException
                ? new(ImportOutcome.InUse, "is in use by Consul, so its import was not rehearsed")
                : new(ImportOutcome.Fails, ex.Message);
        }
    }

    private static ImportRehearsal Replay(string directory, int? maxStateLevel, CancellationToken cancellation)
    {
        using ConsulDirectory consul = ConsulDirectory.Open(DataLayout.StandardDirectory(directory));
        using ReadSnapshot replayed = consul.Replay(PlatformFiles.GetTemporaryDirectory(directory), progress: null, cancellation);
        var compatibility = new SnapshotCompatibility();
        ScratchState state = ScratchState.Restore(replayed.State, compatibility.Observe);
        ImportCheck.CheckLevel(directory, state.Level, maxStateLevel);
        string[] notes = [.. replayed.Warnings, .. replayed.Notes, .. state.Warnings, .. compatibility.Warnings, .. compatibility.Notes];
        if (consul.DescribeReplacedVoters() is { } replaced) notes = [replaced, .. notes];
        return new(
            ImportOutcome.Starts, $"can be imported, up to its last entry: term {consul.Position.Term}, index {consul.Position.Index}",
            new ClusterInspection(compatibility, compatibility.Error, [.. notes.Distinct()], SavedKeys.Measure(replayed.State)));
    }
}

internal enum ImportOutcome
{
    /// <summary>The server starts on the directory.</summary>
    Starts,

    /// <summary>Consul is running.</summary>
    InUse,

    /// <summary>The server must move by another route.</summary>
    Skipped,

    Fails,
}
