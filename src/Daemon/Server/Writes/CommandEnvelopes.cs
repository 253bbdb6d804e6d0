using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server;

/// <summary>Wraps the commands for which the state machine needs a <see cref="CommandOrigin"/>. Used on the leader. Thread safe.</summary>
internal sealed class CommandEnvelopes(IServerContext server)
{
    [ThreadStatic]
    private static ArrayBufferWriter<byte>? _header;

    private readonly ReplicatedClock _clock =
        new(server, _ => server.Store.WriteResults.Clock, static elapsed => (long)elapsed.TotalMilliseconds);

    /// <summary>Whether this server has applied the state level that envelopes need.</summary>
    public bool IsAvailable => server.Store.Current.Level >= WriteId.Level;

    /// <summary>Whether the key history needs the time and token of each <see cref="IKeyWrite"/>.</summary>
    public bool RecordsHistory => server.Store.Current.HasKvHistory;

    /// <summary>Returns the time on the clock that ages results. The first call in a term resumes the clock.</summary>
    public long ReadClock() => _clock.Read(server.Store.Current);

    /// <summary>Returns whether this server has applied a write with the ID.</summary>
    public bool IsApplied(WriteId id) => server.Store.WriteResults.Contains(id);

    /// <summary>Returns the result of a write that this server has applied, or null.</summary>
    /// <param name="caller">See <see cref="CommandOrigin.Caller"/>.</param>
    public ProposalResult? FindResult(WriteId id, ulong caller = 0) =>
        server.Store.WriteResults.TryGet(id, out object? result, caller) ? new ProposalResult(0, result, null) : null;

    /// <summary>Returns the value for <see cref="CommandOrigin.Caller"/>. The ID salts it, so a caller's rows cannot be linked.</summary>
    public ulong HashCaller(WriteId id, string credential)
    {
        string text = FormattableString.Invariant($"{id.High} {id.Low} {(server.Tokens.IsEnabled ? credential : "")}");
        return BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(text))) | 1;
    }

    /// <summary>Returns the value for <see cref="CommandOrigin.Accessor"/>.</summary>
    public ValueTask<string> GetAccessorAsync(string token) => server.Tokens.GetAccessorAsync(token);

    /// <param name="accessor">See <see cref="CommandOrigin.Accessor"/>.</param>
    public byte[] Wrap(ReadOnlySpan<byte> command, WriteAttempt attempt, string accessor)
    {
        var origin = new CommandOrigin
        {
            Accessor = accessor,
            UnixMilliseconds = server.Time.GetUtcNow().ToUnixTimeMilliseconds(),
            WriteId = attempt.Id,
            Clock = attempt.Id is null ? 0 : ReadClock(),
            Caller = attempt.Caller,
            Reply = WriteResultValue.Encode(attempt.Reply),
        };
        ArrayBufferWriter<byte> header = _header ??= new ArrayBufferWriter<byte>();
        header.ResetWrittenCount();
        CommandEnvelope.WriteHeader(origin, header);
        return [.. header.WrittenSpan, .. command];
    }
}
