namespace Consul.Fast.Storage.State;

/// <summary>What one server can spare for its <see cref="WriteResults"/>. It has no effect on which writes are applied.</summary>
/// <param name="RowBytes">For the IDs that agents generate. Beyond it, the results are <see cref="WriteResults.AreCrowded"/>.</param>
/// <param name="ValueBytes">For the values of those writes, and as much again for the values of writes with a key.</param>
public sealed record WriteResultMemory(long RowBytes, long ValueBytes)
{
    public static readonly WriteResultMemory Unlimited = new(long.MaxValue, long.MaxValue);

    /// <summary>A row with its entries in the indexes, which grow by doubling.</summary>
    private const int BytesPerRow = 200;

    /// <summary>Fits the largest value beside the markers of a full queue, which cannot be evicted.</summary>
    private const long ValueBytesMin = 2 * WriteResultValue.MaxBytes;

    internal long Rows => Math.Max(RowBytes / BytesPerRow, 1);

    internal WriteResultLimits Narrow(WriteResultLimits limits) =>
        limits with { ValueBytes = Math.Clamp(ValueBytes, ValueBytesMin, limits.Bytes) };
}
