namespace Consul.Fast.Consensus.Transport;

/// <summary>The idle connections to one peer. Thread safe.</summary>
internal sealed class IdleConnections
{
    private const int IdleMax = 3;

    private readonly Lock _gate = new();
    private readonly List<PeerConnection> _idle = [];

    /// <summary>Takes the most recently used connection to this address, or returns null.</summary>
    public PeerConnection? Take(string address)
    {
        lock (_gate)
        {
            for (int i = _idle.Count - 1; i >= 0; i--)
            {
                PeerConnection connection = _idle[i];
                if (connection.Address != address || connection.IsBroken) continue;
                _idle.RemoveAt(i);
                return connection;
            }
        }

        return null;
    }

    /// <summary>Adds an idle connection. Returns false if the pool is full, in which case the caller closes the connection.</summary>
    public bool TryKeep(PeerConnection connection)
    {
        lock (_gate)
        {
            if (_idle.Count >= IdleMax) return false;
            connection.MarkIdle();
            _idle.Add(connection);
            return true;
        }
    }

    /// <summary>Removes the connections that match a predicate and returns them for the caller to close.</summary>
    public List<PeerConnection> RemoveAll(Func<PeerConnection, bool> fits)
    {
        lock (_gate)
        {
            List<PeerConnection> removed = [.. _idle.Where(fits)];
            _idle.RemoveAll(removed.Contains);
            return removed;
        }
    }
}
