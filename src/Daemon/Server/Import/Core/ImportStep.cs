using Consul.Fast.Storage.Import.Core;

namespace Consul.Fast.Daemon.Server.Import.Core;

/// <summary>A decision of the <see cref="ImportAgreement"/>.</summary>
internal abstract record ImportStep
{
    /// <summary>Stay fenced, and decide again later.</summary>
    /// <param name="Reason">Names the servers that this server waits for, and the remedy.</param>
    public sealed record Wait(WaitCause Cause, string Reason) : ImportStep;

    /// <summary>Store the local replay as the first snapshot of a new cluster, whose voters are exactly Consul's.</summary>
    public sealed record Import : ImportStep;

    /// <summary>Start empty in the cluster of another server, whose leader sends the state.</summary>
    /// <param name="Origin">The position that the cluster imported.</param>
    public sealed record Follow(ImportPeer Server, ConsulPosition Origin) : ImportStep;
}

/// <summary>Why a server waits.</summary>
internal enum WaitCause
{
    ConsulRunning,
    VoterMissing,
    OtherImporter,
    OlderImport,
    OtherCluster,
    ClusterMissing,
}
