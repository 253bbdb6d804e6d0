namespace Consul.Fast.Storage.Tables;

/// <summary>An immutable table, for code that treats all tables alike.</summary>
internal interface ITable<TRow>
{
    int Count { get; }

    /// <summary>Enumerates all rows in key order.</summary>
    IEnumerable<ByteMapEntry<TRow>> Enumerate();
}
