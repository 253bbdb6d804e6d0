namespace Consul.Fast.Perf.State;

/// <summary>Compares byte keys in a plain dictionary, using the runtime's fast hash.</summary>
internal sealed class KeyComparer : IEqualityComparer<byte[]>
{
    public bool Equals(byte[]? x, byte[]? y) => x.AsSpan().SequenceEqual(y);

    public int GetHashCode(byte[] obj)
    {
        var hash = new HashCode();
        hash.AddBytes(obj);
        return hash.ToHashCode();
    }
}
