using System.Buffers;
using System.Runtime.CompilerServices;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Daemon.Server;

/// <summary>Wraps the commands for which the state machine needs a <see cref="CommandOrigin"/>. Used on the leader. Thread safe.</summary>
internal sealed class CommandEnvelopes(IServerContext server)
{
    [ThreadStatic]
    private static ArrayBufferWriter<byte>? _header;

    private readonly Lock _gate = new();
    private (ulong Term, object? Lineage) _clockEpoch;
    private long _clockBase;
    private long _clockStart;

    /// <summary>Whether this server has applied the state level that envelopes need.</summary>
    public bool IsAvailable => server.Store.Current.Level >= WriteId.Level;

    /// <summary>Returns whether the key history needs the command's time and token.</summary>
    public bool IsRecordedInHistory(ReadOnlySpan<byte> command) => server.Store.Current.HasKvHistory
        && (CommandType)command[0] is CommandType.Kvs or CommandType.Txn or CommandType.Session or CommandType.Register
            or CommandType.Deregister or >= CommandType.KvExpiry;

    /// <summary>Returns the result of a write that this server has applied, or null.</summary>
    public ProposalResult? FindResult(WriteId id) =>
        server.Store.WriteResults.TryGet(id, out object? result) ? new ProposalResult(0, result, null) : null;

    /// <param name="token">The secret of the caller's token; empty for none.</param>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<byte[]> WrapAsync(byte[] command, WriteId? id, string token)
    {
        var origin = new CommandOrigin
        {
            Accessor = token.Length > 0 && IsRecordedInHistory(command) ? await server.Tokens.AccessorOfAsync(token) : "",
            UnixMilliseconds = server.Time.GetUtcNow().ToUnixTimeMilliseconds(),
            WriteId = id,
            Clock = id is null ? 0 : ReadClock(),
        };
        ArrayBufferWriter<byte> header = _header ??= new ArrayBufferWriter<byte>();
        header.ResetWrittenCount();
        CommandEnvelope.WriteHeader(origin, header);
        return [.. header.WrittenSpan, .. command];
    }

    /// <summary>
    /// Continues the clock of the retained results. Starts again from the applied value in a new term, after a restore, and when that value
    /// is ahead because this leader was still applying earlier entries.
    /// </summary>
    private long ReadClock()
    {
        (ulong, object?) epoch = (server.Consensus.Status.Term, server.Store.Current.Lineage);
        lock (_gate)
        {
            long applied = server.Store.WriteResults.Clock;
            long clock = _clockBase + (long)server.Time.GetElapsedTime(_clockStart).TotalMilliseconds;
            if (epoch == _clockEpoch && clock >= applied) return clock;
            (_clockEpoch, _clockBase, _clockStart) = (epoch, applied, server.Time.GetTimestamp());
            return applied;
        }
    }
}
