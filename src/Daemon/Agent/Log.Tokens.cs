using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent;

/// <summary>Log messages about the agent's tokens. Event IDs 5690 to 5699.</summary>
internal static partial class TokenLog
{
    [LoggerMessage(5690, LogLevel.Warning,
        "\"{Kind}\" token present in both the configuration and persisted token store, using the persisted token")]
    public static partial void FileWins(ILogger logger, string kind);

    [LoggerMessage(5691, LogLevel.Warning, "unable to load persisted tokens: error=\"{Error}\"")]
    public static partial void FileUnreadable(ILogger logger, string error);

    [LoggerMessage(5692, LogLevel.Warning, "failed to persist tokens: error=\"{Error}\"")]
    public static partial void FileNotWritten(ILogger logger, string error);

    [LoggerMessage(5693, LogLevel.Information, "Updated agent's ACL token: token={Kind}")]
    public static partial void Updated(ILogger logger, string kind);

    [LoggerMessage(5694, LogLevel.Warning,
        "the reload dropped the \"{Kind}\" token that was set through the API. "
        + "To retain a token, put it into acl.tokens, or enable acl.enable_token_persistence and set it again")]
    public static partial void Dropped(ILogger logger, string kind);
}
