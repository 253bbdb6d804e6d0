using System.Diagnostics.CodeAnalysis;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Server.Peering.Core;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Peering;

/// <summary>
/// What the leader holds for one peering during a term. Its slot admits one writer of the peer's imports at a time: a stream, or their
/// removal. Thread safe.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle, and a stream may outlive the link's owner.")]
internal sealed class PeeringLink(PeerContext context, ImportMemory memory)
{
    private static readonly TimeSpan s_importBurst = TimeSpan.FromSeconds(10);

    private readonly SemaphoreSlim _slot = new(1);
    private readonly RateBudget _importRate = new(context.Server.Config.Limits.Peering.ImportRate, s_importBurst);

    /// <summary>Null until the first stream or dial attempt. Written only by the holder of the slot, or by the dialer.</summary>
    public PeeringStreamReport? Report
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>The stream that holds the slot, or null.</summary>
    public PeerStreamDriver? Stream
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    public PeerSessionOptions CreateOptions(ClusterPeering peering, string secret)
    {
        AgentConfig config = context.Server.Config;
        return new(peering, secret, config.Node.Datacenter, config.Limits.Peering, _importRate)
        {
            Locality = config.Node.Locality,
            Memory = memory,
            PeerCount = context.State.PeeringCount,
        };
    }

    public async ValueTask<IDisposable> EnterAsync()
    {
        await _slot.WaitAsync();
        return new SemaphoreHold(_slot);
    }

    /// <returns>Null if the slot is still occupied when the token is canceled.</returns>
    public async ValueTask<IDisposable?> TryEnterAsync(CancellationToken timeout)
    {
        Task entered = _slot.WaitAsync(timeout);
        await entered.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return entered.IsCompletedSuccessfully ? new SemaphoreHold(_slot) : null;
    }

    public void ReportFailure(string error, PeeringObstacle obstacle = default) => Report = (Report ?? new PeeringStreamReport()) with
    {
        HasFailed = true,
        LastError = error,
        LastErrorAt = context.Time.GetUtcNow(),
        Obstacle = obstacle,
    };
}
