using System.Buffers;
using Consul.Fast.Consensus;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Log;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Storage.Tests.State;

/// <summary>Tests which tokens a restarted server derives from the unapplied part of its log, if writes have IDs.</summary>
public sealed class AclReplayTests
{
    private static readonly AclToken s_token =
        new() { AccessorId = "aaaaaaaa-0000-4000-8000-000000000001", SecretId = "bbbbbbbb-0000-4000-8000-000000000001" };

    private static readonly AclTokenSetRequest s_create = new() { Tokens = [s_token] };
    private static readonly AclTokenDeleteRequest s_delete = new([s_token.AccessorId]);

    [Fact]
    public void Token_that_the_log_creates_exists() => Assert.True(HasToken(applied: 0, Encode(s_create, id: 1)));

    [Fact]
    public void Token_that_the_log_deletes_does_not_exist() =>
        Assert.False(HasToken(applied: 1, Encode(s_create, id: 1), Encode(s_delete, id: 2)));

    [Fact]
    public void Retry_of_an_applied_write_does_not_create_a_deleted_token_again() =>
        Assert.False(HasToken(applied: 1, Encode(s_create, id: 1), Encode(s_delete, id: 2), Encode(s_create, id: 1)));

    [Fact]
    public void Applied_entries_do_not_run_again() =>
        Assert.False(HasToken(applied: 2, Encode(s_create, id: null), Encode(s_delete, id: 2)));

    /// <summary>Applies the first commands to a store, and replays the whole log on top of it.</summary>
    private static bool HasToken(int applied, params byte[][] commands)
    {
        using StateFixture server = new(), scratch = new();
        var log = new MemoryRaftLog();
        log.Append([.. commands.Select(static (command, i) => new LogEntry((ulong)i + 1, 1, EntryType.Command, command))]);
        foreach (byte[] command in commands[..applied]) Assert.Null(server.ApplyRaw(command));
        AclReplay.Run(scratch.Store, server.Store, log, first: 1, log.LastIndex);
        Assert.True(scratch.State.IsReleased);
        return scratch.State.AclTokenBySecret(s_token.SecretId, watches: null).Value is not null;
    }

    private static byte[] Encode<T>(T request, ulong? id)
        where T : class, ICommandRequest
    {
        var output = new ArrayBufferWriter<byte>();
        if (id is { } low) CommandEnvelope.WriteHeader(new CommandOrigin { WriteId = new WriteId { Low = low } }, output);
        CommandCodec.Encode(request, output);
        return output.WrittenSpan.ToArray();
    }
}
