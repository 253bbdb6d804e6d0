namespace Consul.Fast.Storage.Records;

/// <summary>An entry in the KV store. Keys are compared as raw bytes.</summary>
public sealed class DirEntry
{
    public static readonly DirEntry None = new() { Key = [] };

    private string? _modifyIndexText;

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

    /// <summary>The modify index as a header value, cached because every read of the entry needs it.</summary>
    public string ModifyIndexText => _modifyIndexText ??= ModifyIndex.ToString();
}
