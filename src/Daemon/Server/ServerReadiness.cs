namespace Consul.Fast.Daemon.Server;

/// <summary>The flags that decide whether a server may serve RPCs. Each flag has one writer, and any thread may read it.</summary>
internal sealed class ServerReadiness
{
    private volatile bool _isEstablished;
    private volatile bool _isRestoring;
    private volatile bool _isHandingOver;
    private volatile bool _isLeaving;

    /// <summary>Raised after a flag was written.</summary>
    public event Action? Changed;

    /// <summary>Whether this server has established leadership. Written by the leader loop.</summary>
    public bool IsEstablished
    {
        get => _isEstablished;
        set
        {
            _isEstablished = value;
            Changed?.Invoke();
        }
    }

    /// <summary>
    /// Whether a restored state has not yet been replicated to a quorum. It could still be lost with this leader, so it must not be read.
    /// Written by the snapshot service.
    /// </summary>
    public bool IsRestoring
    {
        get => _isRestoring;
        set
        {
            _isRestoring = value;
            Changed?.Invoke();
        }
    }

    /// <summary>Whether new RPCs must wait for this leader's successor. Written by the leave sequence.</summary>
    public bool IsHandingOver
    {
        get => _isHandingOver;
        set
        {
            _isHandingOver = value;
            Changed?.Invoke();
        }
    }

    /// <summary>Whether this server has started to leave the cluster, or stops without a leader. Written by the server node.</summary>
    public bool IsLeaving
    {
        get => _isLeaving;
        set
        {
            _isLeaving = value;
            Changed?.Invoke();
        }
    }
}
