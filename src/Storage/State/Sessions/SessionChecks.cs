using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>Updates the checks that follow a session by its name. A check sees only the sessions of its own node.</summary>
internal static class SessionChecks
{
    /// <summary>The IDs of these checks, by node and check ID.</summary>
    private static readonly DerivedTable<string> s_table = new();

    public static void Add(StateEdit edit, HealthCheck check)
    {
        if (check.FollowsSession) edit.Set(s_table, GetKey(check), check.CheckId);
    }

    public static void Remove(StateEdit edit, HealthCheck check)
    {
        if (check.FollowsSession) edit.Remove(s_table, GetKey(check));
    }

    /// <summary>Returns whether a new session may be tied to a critical check. Its own check is critical until it exists.</summary>
    public static bool MayBeCritical(StateEdit edit, HealthCheck check, Session session) =>
        edit.Rules.HasConsulSessionChecks ? check.Type == HealthCheck.SessionType : Follows(check, session);

    /// <summary>Sets the checks that follow a session, after it was added or removed. They pass while any session has that name.</summary>
    public static void Update(StateEdit edit, ulong index, Session session)
    {
        if (edit.Rules.HasConsulSessionChecks)
        {
            UpdateAsConsul(edit, index, session);
            return;
        }

        if (session.Name.Length == 0 || edit.Rows(s_table).Count == 0) return;
        byte[] node = RowKey.GetScope(session.Node);
        var ids = new List<string>();
        foreach (ByteMapEntry<string> row in edit.Rows(s_table).WithPrefix(node)) ids.Add(row.Value);
        foreach (string id in ids)
        {
            if (CheckWriter.Find(edit, session.Node, id) is not { } check || !Follows(check, session)) continue;
            bool exists = HasSession(edit, node, session.Name);
            HealthCheck updated = check with
            {
                Status = exists ? CheckStatus.Passing : CheckStatus.Critical,
                Output = $"Session {GoText.Quote(session.Name)} {(exists ? "is active" : "has ended")}",
            };
            // The write cannot fail, because the node and the service of a stored check exist.
            _ = CheckWriter.Ensure(edit, index, updated, keepIndexes: false);
        }
    }

    /// <summary>Consul considers only the session that was added or removed, and does not raise a check's modify index.</summary>
    private static void UpdateAsConsul(StateEdit edit, ulong index, Session session)
    {
        bool exists = SessionWriter.Find(edit, session.Id) is not null;
        foreach (HealthCheck check in CheckWriter.OnNode(edit, session.Node))
        {
            if (check.Type != HealthCheck.SessionType || check.Definition.SessionName != session.Name) continue;
            HealthCheck updated = check with
            {
                Status = exists ? CheckStatus.Passing : CheckStatus.Critical,
                Output = $"Session '{session.Id}' {(exists ? "in force" : "is invalid")}",
            };
            _ = CheckWriter.Ensure(edit, index, updated, keepIndexes: true);
        }
    }

    private static bool Follows(HealthCheck check, Session session) => check.FollowsSession && check.Definition.SessionName == session.Name;

    private static bool HasSession(StateEdit edit, byte[] node, string name)
    {
        foreach (ByteMapEntry<Session> row in edit.SessionsByNode.WithPrefix(node))
        {
            if (row.Value.Name == name) return true;
        }

        return false;
    }

    private static byte[] GetKey(HealthCheck check) => [.. RowKey.GetScope(check.Node), .. RowKey.FromName(check.CheckId)];
}
