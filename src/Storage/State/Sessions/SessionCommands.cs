using Consul.Fast.Consensus;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.State;

/// <summary>Applies session create and destroy commands.</summary>
internal static class SessionCommands
{
    public static readonly SnapshotTable<Session> Table = new(
        new SnapshotRecord<Session>(CommandType.Session, "sessions", SessionCodec.Write, SessionCodec.Read, SessionWriter.Restore),
        ("session", "sessions"), static tables => tables.Sessions, static (writer, _, session) => SessionCodec.Write(writer, session),
        static (_, session) => session.Id);

    public static readonly RaftCommand<SessionRequest> Command = new(
        CommandType.Session, SessionRequestCodec.Write, SessionRequestCodec.Read, Apply)
    {
        Metrics = ApplyMetric.PerOperation("fsm.session", SessionRequest.Create, SessionRequest.Destroy),
    };

    private static object? Apply(StateEdit edit, ulong index, SessionRequest request)
    {
        edit.Operation = request.Op;
        return request.Op switch
        {
            SessionRequest.Create => Create(edit, index, request.Session),
            SessionRequest.Destroy => Destroy(edit, index, request.Session.Id),
            _ => new ApplyError($"Invalid Session operation '{request.Op}'"),
        };
    }

    private static object Create(StateEdit edit, ulong index, Session session) =>
        SessionWriter.Create(edit, index, session) is { } error ? new ApplyError(error) : session.Id;

    private static ApplyError? Destroy(StateEdit edit, ulong index, string id)
    {
        if (UuidText.Check(id) is { } malformed) return new ApplyError($"failed session lookup: index error: {malformed}");
        SessionWriter.Invalidate(edit, index, id);
        return null;
    }
}
