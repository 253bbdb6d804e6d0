namespace Consul.Fast.Daemon.Http;

/// <summary>Lets equal response bodies share one array. Blocking queries that one change wakes arrive consecutively. Thread safe.</summary>
internal static class SharedBodies
{
    /// <summary>One change has a few forms, such as the raw value and its JSON.</summary>
    private static readonly WeakReference<byte[]?>[] s_recent = [new(null), new(null), new(null), new(null)];

    private static uint s_copies;

    /// <summary>Returns a recent array with the same bytes, or else a copy. The caller must not change it.</summary>
    public static byte[] Get(ReadOnlySpan<byte> body) => Find(body) ?? Add(body);

    /// <summary>Returns a recent array with the same bytes, or null. The caller must not change it.</summary>
    public static byte[]? Find(ReadOnlySpan<byte> body)
    {
        foreach (WeakReference<byte[]?> recent in s_recent)
        {
            if (recent.TryGetTarget(out byte[]? shared) && body.SequenceEqual(shared)) return shared;
        }

        return null;
    }

    /// <summary>Returns a copy that later bodies can share.</summary>
    public static byte[] Add(ReadOnlySpan<byte> body)
    {
        byte[] copy = body.ToArray();
        s_recent[Interlocked.Increment(ref s_copies) % s_recent.Length].SetTarget(copy);
        return copy;
    }
}
