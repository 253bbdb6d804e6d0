namespace Consul.Fast.Consensus;

/// <summary>The replicated state machine. All members are called from a single loop, never concurrently.</summary>
public interface IStateMachine
{
    /// <summary>
    /// How long the applied entries still have effects that a snapshot omits. An automatic snapshot of the current state is stored only
    /// after this time, so that a restart meanwhile applies those entries again.
    /// </summary>
    TimeSpan TransientStateDuration => TimeSpan.Zero;

    /// <summary>
    /// Applies committed entries in order and publishes the new state once, after the last entry. The result of each command (null, a
    /// value, or an <see cref="ApplyError"/>) is stored at the same position in <paramref name="results"/>. Only command entries are
    /// passed. A chunk yields null while other chunks are missing, and the chunk that completes the command yields a
    /// <see cref="ChunkedResult"/>.
    /// </summary>
    void Apply(ReadOnlySpan<LogEntry> entries, Span<object?> results);

    /// <summary>Captures the current state for a snapshot, in constant time and without copying.</summary>
    IStateCapture Capture();

    /// <summary>Reads a state stream, without changing the current state.</summary>
    /// <exception cref="InvalidDataException">The stream is corrupt; the message gives the position.</exception>
    IStateCapture Read(Stream state);

    /// <summary>
    /// Replaces the whole state with one from <see cref="Capture"/> or <see cref="Read"/>. After an exception, such as for lack of memory,
    /// the state may be partly replaced.
    /// </summary>
    void Replace(IStateCapture capture);

    /// <summary>
    /// Frees the memory of the current state, for a snapshot that does not fit beside it. Only <see cref="Read"/> and
    /// <see cref="Replace"/> may follow, and readers must get an error until then.
    /// </summary>
    void Release()
    {
    }

    /// <summary>
    /// Called when a recovery with <c>peers.json</c> has applied the whole log, before it captures the state. Later indexes may already
    /// have been used by servers that are lost.
    /// </summary>
    void MarkRecovery(ulong lastIndex)
    {
    }
}

/// <summary>An immutable state that can be written while newer entries are applied.</summary>
public interface IStateCapture
{
    /// <summary>Writes the state stream. May run on any thread, concurrently with everything else.</summary>
    void WriteTo(Stream output, CancellationToken cancellation);
}

/// <summary>
/// The result of a command that was rejected because of its content and changed nothing. Every replica produces the same message.
/// </summary>
public sealed record ApplyError(string Message);
