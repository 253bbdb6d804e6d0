using System.Buffers;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.State;

/// <summary>Decodes and applies the body of a command.</summary>
/// <returns>The result for the proposer, or <see cref="RaftCommand.Malformed"/>.</returns>
internal delegate object? RaftCommandHandler(StateEdit edit, ulong index, ReadOnlySpan<byte> body);

/// <summary>Declares how one type of log entry is applied. Every declaration is listed in <see cref="StateSchema.Commands"/>.</summary>
public class RaftCommand
{
    /// <summary>The result for a body that cannot be decoded or lacks a required part. It stops the state machine.</summary>
    internal static readonly object Malformed = new();

    internal RaftCommand(CommandType type, RaftCommandHandler apply) => (Type, Apply) = (type, apply);

    internal CommandType Type { get; }

    internal RaftCommandHandler Apply { get; }

    /// <summary>The series that record the apply time.</summary>
    internal IReadOnlyList<ApplyMetric> Metrics { get; init; } = [];

    /// <summary>Whether the entry carries the flag that lets servers skip an unknown type.</summary>
    internal bool IsSkippable { get; init; }
}

/// <summary>Declares a command that this server can also propose.</summary>
public sealed class RaftCommand<T> : RaftCommand
    where T : class, ICommandRequest
{
    private readonly MsgPackCollections.ItemWriter<T> _write;

    /// <param name="apply">Receives the decoded request, and returns what a <see cref="RaftCommandHandler"/> returns.</param>
    internal RaftCommand(
        CommandType type, MsgPackCollections.ItemWriter<T> write, MsgPackCollections.ItemReader<T?> read,
        Func<StateEdit, ulong, T, object?> apply)
        : this(type, write, (edit, index, body) =>
            CommandCodec.TryDecode(body, read, out T? request) ? apply(edit, index, request) : Malformed)
    {
    }

    /// <summary>Declares a command whose handler decodes the body itself.</summary>
    internal RaftCommand(CommandType type, MsgPackCollections.ItemWriter<T> write, RaftCommandHandler apply)
        : base(type, apply) => _write = write;

    /// <summary>Returns whether secondary datacenters replicate what a request stores; null if they never do.</summary>
    public Func<T, bool>? IsReplicated { get; internal init; }

    /// <summary>Selects the requests to try with <see cref="UnchangedCommands"/>; null if every request is logged.</summary>
    public Func<ClusterState, T, bool>? IsLikelyUnchanged { get; internal init; }

    public void Encode(T request, IBufferWriter<byte> output) =>
        _write(CommandCodec.Start(Type, output, IsSkippable ? CommandCodec.IgnoreUnknown : default), request);
}
