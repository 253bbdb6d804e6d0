namespace Consul.Fast.Storage.Records;

/// <summary>A KV entry as an object; reads return a <see cref="KvRow"/>. Keys are compared as raw bytes.</summary>
public class DirEntry
{
    public static readonly DirEntry None = new() { Key = [] };

    public required byte[] Key { get; init; }

    /// <summary>The value; null and empty are equivalent.</summary>
    public byte[]? Value { get; init; }

    public ulong Flags { get; init; }

    /// <summary>The number of times the key has been locked.</summary>
    public ulong LockIndex { get; init; }

    /// <summary>Session that holds the lock, or empty.</summary>
    public string Session { get; init; } = "";

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }

    /// <summary>The TTL, or null. A subclass stores it, so that other entries need no memory for it.</summary>
    public virtual KvExpiry? Expiry => null;

    /// <summary>Gives a TTL to an entry. Returns a copy, or this entry if <paramref name="expiry"/> is null.</summary>
    public DirEntry With(KvExpiry? expiry) => expiry is null ? this : new Expiring(expiry)
    {
        Key = Key,
        Value = Value,
        Flags = Flags,
        LockIndex = LockIndex,
        Session = Session,
        CreateIndex = CreateIndex,
        ModifyIndex = ModifyIndex,
    };

    private sealed class Expiring(KvExpiry expiry) : DirEntry
    {
        public override KvExpiry Expiry => expiry;
    }
}
