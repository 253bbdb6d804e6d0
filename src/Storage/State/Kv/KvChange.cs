using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.State;

/// <summary>One key that a command created, modified or deleted. A recursive delete yields one change per key.</summary>
/// <param name="Index">The Raft index of the command. The changes of a transaction share it.</param>
/// <param name="Before">
/// The previous row; null if the key was created. It must be detached, or a batch would keep a version of the leaf for each of its writes.
/// </param>
/// <param name="After">The new entry; null if the key was deleted.</param>
public readonly record struct KvChange(ulong Index, KvRow? Before, DirEntry? After)
{
    public ReadOnlySpan<byte> Key => Latest.Key;

    private KvRow Latest => After ?? Before!.Value;

    /// <inheritdoc cref="KvRow.GetKeyArray"/>
    public byte[] GetKeyArray() => Latest.GetKeyArray();
}
