using Consul.Fast.Daemon.Text;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Telemetry.Logging;

/// <summary>One log call before it is formatted. Valid only during the call.</summary>
/// <param name="Module">The logger's name, such as <c>agent.http</c>.</param>
/// <param name="Message">The whole message, for states without a template.</param>
internal readonly record struct LogEvent(
    DateTimeOffset Time, LogLevel Level, string Module, string? Message, LogTemplate? Template,
    IReadOnlyList<KeyValuePair<string, object?>> Values, Exception? Exception)
{
    public string Sentence => Template is null ? Secrets.Redact(Message ?? "") : Template.RenderSentence(Values);

    /// <summary>Returns the value of a <c>key=value</c> pair. IDs that grant access are shortened.</summary>
    public object? GetValue(string key, string placeholder) => LogTemplate.Find(Values, placeholder) switch
    {
        string id when key is "session" or "prepared_query" => Secrets.ShortenId(id),
        var value => value,
    };
}
