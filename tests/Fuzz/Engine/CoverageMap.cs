using System.Numerics;

namespace Consul.Fast.Fuzz.Engine;

/// <summary>
/// What all workers have reached with one target. Each block has a byte, in which bit N means that an input ran it about 2^N times.
/// </summary>
internal sealed class CoverageMap(string target, int blocks) : IDisposable
{
    private readonly MappedFile _file = new(Path.Combine(Workspace.Folder(Workspace.Run, "coverage"), target), blocks);

    public ReadOnlySpan<byte> Blocks => _file.Bytes;

    /// <summary>Adds the counters of one execution, and returns whether they reached anything new.</summary>
    /// <param name="comparesCounts">Whether running a known block much more or less often is new.</param>
    public bool Add(ReadOnlySpan<byte> counters, bool comparesCounts)
    {
        Span<byte> known = _file.Bytes;
        bool isNew = false;
        for (int block = 0; counters[block..].IndexOfAnyExcept((byte)0) is >= 0 and var skipped; block++)
        {
            block += skipped;
            byte bit = (byte)(1 << (comparesCounts ? BitOperations.Log2(counters[block]) : 0));
            if ((known[block] & bit) != 0) continue;
            known[block] |= bit;
            isNew = true;
        }

        return isNew;
    }

    public void Dispose() => _file.Dispose();
}
