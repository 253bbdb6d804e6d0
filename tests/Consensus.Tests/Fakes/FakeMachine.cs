using System.Text;

namespace Consul.Fast.Consensus.Tests.Fakes;

/// <summary>A state machine that records every command as text and returns it in upper case.</summary>
internal sealed class FakeMachine : IStateMachine
{
    private readonly Lock _lock = new();
    private readonly List<LogEntry> _chunks = [];
    private List<string> _applied = [];

    public int Batches { get; private set; }

    public Exception? ApplyException { get; set; }

    /// <summary><see cref="Replace"/> throws after it has switched to the state that consists of this command.</summary>
    public string? FailingState { get; set; }

    /// <summary>The most commands that the current state and a state that is read may have together.</summary>
    public int Capacity { get; set; } = int.MaxValue;

    public int Releases { get; private set; }

    /// <summary>Runs after the state was released.</summary>
    public Action? Released { get; set; }

    public IReadOnlyList<string> Applied { get { lock (_lock) return [.. _applied]; } }

    public void Apply(ReadOnlySpan<LogEntry> entries, Span<object?> results)
    {
        if (ApplyException is { } ex) throw ex;
        lock (_lock)
        {
            Batches++;
            for (int i = 0; i < entries.Length; i++)
            {
                string text = Encoding.ASCII.GetString(entries[i].Data.Span);
                if (!entries[i].Extensions.IsEmpty)
                {
                    if (Reassemble(entries[i]) is { } whole) results[i] = new ChunkedResult($"CHUNKED {whole}");
                    continue;
                }

                _applied.Add(text);
                results[i] = text.ToUpperInvariant();
            }
        }
    }

    public IStateCapture Capture()
    {
        lock (_lock) return new State([.. _applied]);
    }

    public IStateCapture Read(Stream state)
    {
        using StreamReader reader = new(state, leaveOpen: true);
        string text = reader.ReadToEnd();
        if (text.StartsWith('!')) throw new InvalidDataException(text);
        string[] commands = text.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        return commands.Length + Applied.Count > Capacity ? throw new InsufficientMemoryException() : new State([.. commands]);
    }

    public void Release()
    {
        lock (_lock) _applied = [];
        Releases++;
        Released?.Invoke();
    }

    public void Replace(IStateCapture capture)
    {
        lock (_lock) _applied = [.. ((State)capture).Applied];
        if (Applied is [string only] && only == FailingState) throw new InsufficientMemoryException();
    }

    /// <summary>Returns the length of the whole command once all its chunks have arrived. Supports one command at a time.</summary>
    private int? Reassemble(LogEntry entry)
    {
        _chunks.Add(entry);
        if (_chunks.Count < entry.Extensions.Span[^1]) return null;
        int length = _chunks.Sum(c => c.Data.Length);
        _chunks.Clear();
        return length;
    }

    private sealed class State(List<string> applied) : IStateCapture
    {
        public IReadOnlyList<string> Applied => applied;

        public void WriteTo(Stream output, CancellationToken cancellation) =>
            output.Write(Encoding.ASCII.GetBytes(string.Join('\n', applied)));
    }
}
