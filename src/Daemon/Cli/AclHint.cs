using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli;

/// <summary>
/// Explains on standard error that ACLs may have emptied a list, because the API omits unreadable items instead of returning an error.
/// Uses only the response headers, so it reveals nothing that the caller could not already see.
/// </summary>
internal static class AclHint
{
    /// <summary>Prints the hint if ACLs did hide, or may have hidden, results.</summary>
    /// <param name="permission">The permission that makes the items visible, such as <c>node:read</c>.</param>
    /// <param name="isNeverEmpty">Whether the unfiltered list always has items, so that only ACLs can have emptied it.</param>
    public static void Write(CommandContext context, Reply reply, string permission, bool isNeverEmpty = false)
    {
        string? cause = reply switch
        {
            { IsAnonymous: false, IsFilteredByAcls: true } => "ACLs hide results from this token",
            { IsAnonymous: true, IsFilteredByAcls: true } => "No token was given, and ACLs hide results from the agent's default token",
            { IsAnonymous: true, DeniesByDefault: true } => "No token was given and ACLs deny by default, so results may be hidden",
            { DeniesByDefault: true } when isNeverEmpty => "ACLs hide results from this token",
            _ => null,
        };
        if (cause is not null) context.Error.WriteLine($"{cause}. Pass a token that has {permission} with -token or CONSUL_HTTP_TOKEN.");
    }
}
