using System.Runtime.CompilerServices;

namespace Consul.Fast.Storage.Tables;

/// <summary>One place for each entry of a <see cref="ByteMapNode"/>, inside the object that has them.</summary>
[InlineArray(ByteMapNode.Capacity)]
internal struct NodePlaces<T>
{
    private T _first;

    /// <param name="count">Places in use.</param>
    public void OpenGap(int position, int count) => this[position..count].CopyTo(this[(position + 1)..]);

    /// <summary>Clears the places that become free, so that nothing is kept alive.</summary>
    public void CloseGap(int position, int length, int count)
    {
        this[(position + length)..count].CopyTo(this[position..]);
        this[(count - length)..count].Clear();
    }
}
