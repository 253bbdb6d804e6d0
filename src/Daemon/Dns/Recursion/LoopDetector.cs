using System.Runtime.InteropServices;

namespace Consul.Fast.Daemon.Dns.Recursion;

/// <summary>
/// Detects a recursor that leads back to this agent. Queries are forwarded unchanged, so in a loop the same message, including its random
/// ID, is in flight again and again. A client's retries repeat a message only a few times. Thread safe.
/// </summary>
internal sealed class LoopDetector
{
    private const int CopiesMax = 8;

    private readonly Lock _gate = new();

    /// <summary>The number of messages in flight, by hash.</summary>
    private readonly Dictionary<int, int> _copies = [];

    /// <summary>Registers a message as in flight. Returns false if it is looping; otherwise <see cref="Exit"/> must follow.</summary>
    public bool TryEnter(ReadOnlySpan<byte> message, out int key)
    {
        var hash = default(HashCode);
        hash.AddBytes(message);
        key = hash.ToHashCode();
        lock (_gate)
        {
            ref int copies = ref CollectionsMarshal.GetValueRefOrAddDefault(_copies, key, out _);
            if (copies == CopiesMax) return false;
            copies++;
            return true;
        }
    }

    public void Exit(int key)
    {
        lock (_gate)
        {
            if (--_copies[key] == 0) _copies.Remove(key);
        }
    }
}
