namespace Consul.Fast.Net.Buffers;

/// <summary>Allocates the buffers that may belong to the large or the pinned object heap.</summary>
/// <remarks>
/// The GC keeps the freed regions of small objects committed, and cannot use them for those heaps. Under a memory limit, such an allocation
/// can therefore fail while a third of the heap is free. Only an aggressive collection releases the regions.
/// </remarks>
public static class BufferMemory
{
    /// <summary>Returns an array that is not cleared.</summary>
    public static byte[] Allocate(int length, bool pinned = false)
    {
        try
        {
            return GC.AllocateUninitializedArray<byte>(length, pinned);
        }
        catch (OutOfMemoryException)
        {
            ReleaseFreeRegions();
            return GC.AllocateUninitializedArray<byte>(length, pinned);
        }
    }

    /// <summary>Lets an allocation that has failed use the free memory of the other heaps. Pauses the process for a full GC.</summary>
    public static void ReleaseFreeRegions() => GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
}
