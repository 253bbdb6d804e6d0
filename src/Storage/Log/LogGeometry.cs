namespace Consul.Fast.Storage.Log;

/// <summary>
/// Computes the layout of batches. A batch is a stream of records split into frames. A frame never crosses a page boundary, every frame but
/// the last of its batch ends exactly at the end of its page, and space at the end of a page that is too small for a frame stays empty. The
/// address of any byte in a batch therefore follows from the batch's address alone.
/// </summary>
/// <param name="PageSize">The size of a FASTER page in bytes, a power of two.</param>
internal readonly record struct LogGeometry(int PageSize)
{
    /// <summary>FASTER leaves the first bytes of its address space unused.</summary>
    public const long FirstAddress = 64;

    /// <summary>Bytes that precede a frame's payload: FASTER's length word and the frame header.</summary>
    public const int Overhead = sizeof(int) + LogFrame.HeaderSize;

    /// <summary>If fewer bytes than this remain in a page, they are left empty.</summary>
    private const int MinimalSpace = Overhead + 8;

    /// <summary>Returns the start of the page that contains <paramref name="address"/>.</summary>
    public long PageStart(long address) => address & -(long)PageSize;

    /// <summary>Returns the number of bytes from <paramref name="address"/> to the end of its page.</summary>
    public int GetPageRemainder(long address) => PageSize - (int)(address & (PageSize - 1));

    /// <summary>Returns the address of the next batch's first frame when the log ends at <paramref name="tail"/>.</summary>
    public long NextFrame(long tail) => GetPageRemainder(tail) < MinimalSpace ? PageStart(tail) + PageSize : tail;

    /// <summary>Returns the maximum payload size of a frame that starts at <paramref name="frame"/>.</summary>
    public int Capacity(long frame) => GetPageRemainder(frame) - Overhead;

    /// <summary>Returns the address just past a frame with the given payload size; frames are aligned to four bytes.</summary>
    public static long FrameEnd(long frame, int payload) => frame + ((Overhead + payload + 3) & ~3);

    /// <summary>
    /// Returns the address of byte <paramref name="offset"/> of the batch whose first frame is at <paramref name="batch"/>.
    /// </summary>
    public long GetAddress(long batch, long offset)
    {
        var first = Capacity(batch);
        if (offset < first) return batch + Overhead + offset;
        offset -= first;
        var full = PageSize - Overhead;
        return PageStart(batch) + PageSize + offset / full * PageSize + Overhead + offset % full;
    }
}
