using Consul.Fast.Chaos.Tests.Lab;

namespace Consul.Fast.Chaos.Tests.Load;

/// <summary>Classifies the outcome of a write from its reply.</summary>
internal static class Verdicts
{
    /// <summary>
    /// Errors that are returned before anything is appended to the log. All other errors, notably "leadership lost while committing log",
    /// leave the outcome unknown.
    /// </summary>
    private static readonly string[] s_rejections = ["No cluster leader", "node is not the leader", "failed to get conn: dial"];

    /// <summary>Returns true if the write will definitely never take effect.</summary>
    public static bool HadNoEffect(Reply reply) => reply.Kind == ReplyKind.NotSent
        || (reply.Response is { Status: >= 500 } response
        && s_rejections.Any(each => response.Text.Contains(each, StringComparison.Ordinal)));
}
