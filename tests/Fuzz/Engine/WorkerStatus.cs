using System.Runtime.InteropServices;
using Consul.Fast.Fuzz.Mutation;
using Consul.Fast.Fuzz.Targets;

namespace Consul.Fast.Fuzz.Engine;

/// <summary>
/// A worker's current input and execution counts. They are in a mapped file, because a stack overflow or a broken invariant
/// ends the worker.
/// </summary>
internal sealed class WorkerStatus(string folder) : IDisposable
{
    private const int HeaderLength = 1024;
    private const int TargetField = 0;
    private const int LengthField = 1;
    private const int FirstCountField = 2;

    private readonly MappedFile _file = new(Path.Combine(folder, "status"), HeaderLength + Mutator.LengthMax);

    public string Target => TargetList.Names[(int)Header[TargetField]];

    public byte[] Input => _file.Bytes.Slice(HeaderLength, (int)Header[LengthField]).ToArray();

    /// <summary>The executions that have begun, in the order of <see cref="TargetList.Names"/>.</summary>
    public Span<long> Executions => Header.Slice(FirstCountField, TargetList.Names.Length);

    private Span<long> Header => MemoryMarshal.Cast<byte, long>(_file.Bytes[..HeaderLength]);

    /// <param name="target">The position in <see cref="TargetList.Names"/>.</param>
    public void Begin(int target, ReadOnlySpan<byte> input)
    {
        input.CopyTo(_file.Bytes[HeaderLength..]);
        (Header[TargetField], Header[LengthField]) = (target, input.Length);
        Executions[target]++;
    }

    public void Dispose() => _file.Dispose();
}
