using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.State;

internal enum CatalogTable : byte
{
    Nodes,
    Services,
    Checks,
}

/// <summary>A change to one row of the catalog, with what is needed to undo it.</summary>
/// <param name="Node">The node that the row belongs to.</param>
/// <param name="Key">The row's key in its table.</param>
/// <param name="Before">The previous row; null if there was none.</param>
internal readonly record struct CatalogChange(ulong Index, CatalogTable Table, string Node, byte[] Key, object? Before) : ILoggedChange
{
    /// <summary>The approximate size of a row. Only the output of a check varies enough to be counted.</summary>
    private const int RowBytes = 512;

    public int Size => RowBytes + (sizeof(char) * ((Before as HealthCheck)?.Output.Length ?? 0));
}
