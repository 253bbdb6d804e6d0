using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>The reason of a failure with an HTTP status, such as <c>status 429: rate limit exceeded</c>.</summary>
internal static class Rejection
{
    /// <summary>The reason for a request that an RPC rate limit rejected, which has no message.</summary>
    public const string Limited = Start + "429";

    private const string Start = "status ", Separator = ": ";
    private const int MessageMax = 300;

    /// <summary>Quotes the first line of the body, in a form that is safe to print.</summary>
    public static string Describe(int status, string body)
    {
        string message = body.TrimStart().Split('\n', 2)[0].TrimEnd();
        // A secret that is cut in two would no longer be recognized.
        if (message.Length > MessageMax) message = message[..(message.LastIndexOf(' ', MessageMax) + 1)] + "...";
        return $"{Start}{status}{(message.Length > 0 ? Separator : "")}{TerminalText.Escape(Secrets.Redact(message))}";
    }

    /// <summary>Separates the status from the agent's message. Any other reason has no message.</summary>
    public static (string Reason, string Message) Split(string reason) =>
        reason.StartsWith(Start, StringComparison.Ordinal) && reason.Split(Separator, 2) is [var status, var message]
            ? (status, message) : (reason, "");
}
