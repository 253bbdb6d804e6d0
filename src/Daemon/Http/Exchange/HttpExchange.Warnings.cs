using Microsoft.Extensions.Primitives;

namespace Consul.Fast.Daemon.Http;

/// <content>Reports what a client should know about a request that is nevertheless served.</content>
internal sealed partial class HttpExchange
{
    public const string WarningHeader = "X-Consul-Warning";

    /// <summary>The first warning, for the log; null if there is none.</summary>
    internal string? Warning { get; private set; }

    /// <summary>Adds a warning header. Must be called before the response starts.</summary>
    public void Warn(string text)
    {
        text = HeaderText.Clean(text);
        Warning ??= text;
        Headers[WarningHeader] = StringValues.Concat(Headers[WarningHeader], text);
    }

    /// <summary>A development agent is never rolled back, so its state level does not matter.</summary>
    public void WarnOfStateLevel(string warning)
    {
        if (!Options.Node.DevMode) Warn(warning);
    }
}
