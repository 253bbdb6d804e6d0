using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Operator;

/// <summary>Flag parsers that return detailed errors, unlike the parsers in Go's <c>flag</c> package.</summary>
internal static class AutopilotFlagParsers
{
    public static bool Bool(string text, bool current, out bool value, out string error)
    {
        error = $"strconv.ParseBool: parsing {GoText.Quote(text)}: invalid syntax";
        return FlagParsers.TryParseBool(text, out value);
    }

    public static bool UInt(string text, ulong current, out ulong value, out string error)
    {
        bool valid = FlagParsers.UInt(text, current, out value, out error);
        string reason = error == FlagParsers.RangeError ? error : "invalid syntax";
        error = $"strconv.ParseUint: parsing {GoText.Quote(text)}: {reason}";
        return valid;
    }

    /// <summary>Parses a duration into nanoseconds.</summary>
    public static bool Duration(string text, long current, out long value, out string error) =>
        GoDuration.TryParse(text, out value, out error);
}
