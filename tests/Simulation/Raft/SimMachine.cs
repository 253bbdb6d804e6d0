using System.Buffers.Binary;
using Consul.Fast.Consensus;

namespace Consul.Fast.Simulation.Tests.Raft;

/// <summary>
/// The simulated FSM: a few registers for the clients, and a hash of every command and its log position, so that servers that applied
/// different entries differ permanently.
/// </summary>
internal sealed class SimMachine : IStateMachine
{
    public const int Registers = 3;

    private readonly ulong[] _values = new ulong[Registers];

    public ulong State { get; private set; }

    /// <summary>The value of a register; 0 if it has never been written.</summary>
    public ulong this[int register] => _values[register];

    public void Apply(ReadOnlySpan<LogEntry> entries, Span<object?> results)
    {
        for (int i = 0; i < entries.Length; i++) results[i] = Apply(entries[i]);
    }

    public byte[] Save() => Save(State, _values);

    public static byte[] Save(ulong number, ulong[] values)
    {
        byte[] state = new byte[8 * (Registers + 1)];
        BinaryPrimitives.WriteUInt64LittleEndian(state, number);
        for (int i = 0; i < Registers; i++) BinaryPrimitives.WriteUInt64LittleEndian(state.AsSpan(8 * (i + 1)), values[i]);
        return state;
    }

    public IStateCapture Capture() => new SavedState(Save());

    public IStateCapture Read(Stream state)
    {
        byte[] saved = new byte[8 * (Registers + 1)];
        state.ReadExactly(saved);
        return new SavedState(saved);
    }

    public void Replace(IStateCapture capture)
    {
        byte[] saved = ((SavedState)capture).State;
        State = BinaryPrimitives.ReadUInt64LittleEndian(saved);
        for (int i = 0; i < Registers; i++) _values[i] = BinaryPrimitives.ReadUInt64LittleEndian(saved.AsSpan(8 * (i + 1)));
    }

    private bool Apply(LogEntry entry)
    {
        SimCommand command = SimCommand.Decode(entry.Data.Span);
        State = (State ^ command.Value ^ (entry.Index << 32) ^ entry.Term) * 0x9e3779b97f4a7c15;
        bool applies = command.Expected is not { } expected || _values[command.Register] == expected;
        if (applies) _values[command.Register] = command.Value;
        return applies;
    }

    private sealed class SavedState(byte[] state) : IStateCapture
    {
        public byte[] State => state;

        public void WriteTo(Stream output, CancellationToken cancellation) => output.Write(state);
    }
}

/// <param name="Expected">The value that the register must hold for the command to apply; null for any.</param>
internal readonly record struct SimCommand(int Register, ulong Value, ulong? Expected)
{
    private const int Size = 18;

    /// <summary>Too large to be batched with other entries in one request.</summary>
    private const int LargeSize = (1 << 20) + 1;

    public byte[] Encode()
    {
        byte[] encoded = new byte[Value % 509 == 0 ? LargeSize : Size];
        encoded[0] = (byte)Register;
        encoded[1] = Expected is null ? (byte)0 : (byte)1;
        BinaryPrimitives.WriteUInt64LittleEndian(encoded.AsSpan(2), Value);
        BinaryPrimitives.WriteUInt64LittleEndian(encoded.AsSpan(10), Expected ?? 0);
        return encoded;
    }

    public static SimCommand Decode(ReadOnlySpan<byte> encoded)
    {
        ulong expected = BinaryPrimitives.ReadUInt64LittleEndian(encoded[10..]);
        return new SimCommand(encoded[0], BinaryPrimitives.ReadUInt64LittleEndian(encoded[2..]), encoded[1] == 0 ? null : expected);
    }
}
