using System.Runtime.CompilerServices;

namespace Consul.Fast.Storage.Tables;

/// <summary>An inline array with one slot for each entry of a <see cref="ByteMapNode"/>.</summary>
[InlineArray(ByteMapNode.Capacity)]
internal struct NodeSlots<T>
{
    private T _first;

    /// <param name="count">The number of slots in use.</param>
    public void OpenGap(int position, int count) => this[position..count].CopyTo(this[(position + 1)..]);

    /// <summary>Removes a run of slots and clears the vacated ones, so they keep no objects alive.</summary>
    public void CloseGap(int position, int length, int count)
    {
        this[(position + length)..count].CopyTo(this[position..]);
        this[(count - length)..count].Clear();
    }
}
