using System.Buffers;
using System.Text;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Telemetry.Logging;

/// <summary>The prefixes that give a line on standard output its priority in systemd's journal, which removes them.</summary>
internal static class JournalPriority
{
    /// <summary>Writes each line of a text with the prefix of its level.</summary>
    public static void Write(IBufferWriter<byte> target, LogLevel level, ReadOnlySpan<byte> text)
    {
        foreach (Range line in text.TrimEnd((byte)'\n').Split((byte)'\n'))
        {
            target.Write(GetPrefix(level));
            target.Write(text[line]);
            target.Write("\n"u8);
        }
    }

    public static string Format(LogLevel level, string text)
    {
        string prefix = Encoding.ASCII.GetString(GetPrefix(level));
        return prefix + text.ReplaceLineEndings("\n" + prefix);
    }

    private static ReadOnlySpan<byte> GetPrefix(LogLevel level) => level switch
    {
        LogLevel.Trace or LogLevel.Debug => "<7>"u8,
        LogLevel.Warning => "<4>"u8,
        LogLevel.Error or LogLevel.Critical => "<3>"u8,
        _ => "<6>"u8,
    };
}
