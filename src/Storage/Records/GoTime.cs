using System.Globalization;

namespace Consul.Fast.Storage.Records;

/// <summary>
/// A Go time value, with nanosecond precision and a zone, both of which <see cref="DateTime"/> would lose. The default is Go's zero time,
/// meaning unset.
/// </summary>
/// <param name="Seconds">Since 0001-01-01 00:00:00 UTC.</param>
/// <param name="ZoneSeconds">The offset east of UTC. Null is UTC itself, which peers distinguish from a zone with offset 0.</param>
public readonly record struct GoTime(long Seconds, int Nanoseconds, int? ZoneSeconds)
{
    /// <summary>The last second that can be formatted with a four-digit year.</summary>
    public static readonly long MaxSeconds = DateTime.MaxValue.Ticks / TimeSpan.TicksPerSecond;

    private const long NanosecondsPerSecond = 1_000_000_000;
    private const string DateFormat = "yyyy-MM-dd'T'HH:mm:ss";

    public bool IsZero => Seconds == 0 && Nanoseconds == 0;

    public static GoTime From(DateTime utc) =>
        new(utc.Ticks / TimeSpan.TicksPerSecond, (int)(utc.Ticks % TimeSpan.TicksPerSecond * TimeSpan.NanosecondsPerTick), null);

    /// <summary>Converts to UTC, rounding down to 100 nanoseconds.</summary>
    public DateTime ToUtc() =>
        new((Seconds * TimeSpan.TicksPerSecond) + (Nanoseconds / TimeSpan.NanosecondsPerTick), DateTimeKind.Utc);

    public bool IsBefore(GoTime other) => Seconds < other.Seconds || (Seconds == other.Seconds && Nanoseconds < other.Nanoseconds);

    /// <summary>Returns whether both times are the same instant, regardless of zone.</summary>
    public bool IsSameMoment(GoTime other) => Seconds == other.Seconds && Nanoseconds == other.Nanoseconds;

    /// <summary>Returns the nanoseconds elapsed since another time, saturating on overflow.</summary>
    public long NanosecondsSince(GoTime other)
    {
        Int128 span = ((Int128)(Seconds - other.Seconds) * NanosecondsPerSecond) + Nanoseconds - other.Nanoseconds;
        return (long)Int128.Clamp(span, long.MinValue, long.MaxValue);
    }

    public GoTime AddNanoseconds(long nanoseconds)
    {
        (long seconds, long rest) = Math.DivRem(Nanoseconds + nanoseconds, NanosecondsPerSecond);
        return rest < 0
            ? this with { Seconds = Seconds + seconds - 1, Nanoseconds = (int)(rest + NanosecondsPerSecond) }
            : this with { Seconds = Seconds + seconds, Nanoseconds = (int)rest };
    }

    /// <summary>Rounds to the nearest second; halves round up.</summary>
    public GoTime RoundToSecond() => this with { Seconds = Nanoseconds >= 500_000_000 ? Seconds + 1 : Seconds, Nanoseconds = 0 };

    /// <summary>Formats the time as in JSON: RFC 3339, without trailing zeros in the fractional seconds.</summary>
    public override string ToString()
    {
        long local = Math.Clamp(Seconds + (ZoneSeconds ?? 0), 0, MaxSeconds);
        string text = new DateTime(local * TimeSpan.TicksPerSecond).ToString(DateFormat, CultureInfo.InvariantCulture);
        if (Nanoseconds != 0) text += $".{Nanoseconds:d9}".TrimEnd('0');
        int minutes = Math.Abs(ZoneSeconds ?? 0) / 60;
        return minutes == 0 ? text + "Z" : $"{text}{(ZoneSeconds < 0 ? '-' : '+')}{minutes / 60:d2}:{minutes % 60:d2}";
    }

    /// <summary>Parses RFC 3339. Digits beyond nanosecond precision are dropped.</summary>
    public static bool TryParse(ReadOnlySpan<char> text, out GoTime time)
    {
        time = default;
        if (text.Length < 20) return false;
        if (!DateTime.TryParseExact(text[..19], DateFormat, null, DateTimeStyles.None, out DateTime local)) return false;
        text = text[19..];
        int nanoseconds = 0;
        if (text[0] == '.')
        {
            int digits = text[1..].IndexOfAnyExceptInRange('0', '9');
            if (digits <= 0) return false;
            for (int i = 1; i <= 9; i++) nanoseconds = (nanoseconds * 10) + (i <= digits ? text[i] - '0' : 0);
            text = text[(1 + digits)..];
        }

        if (!TryParseZone(text, out int? zone)) return false;
        time = new GoTime((local.Ticks / TimeSpan.TicksPerSecond) - (zone ?? 0), nanoseconds, zone);
        return time.Seconds >= 0 && time.Seconds <= MaxSeconds;
    }

    private static bool TryParseZone(ReadOnlySpan<char> text, out int? seconds)
    {
        seconds = null;
        if (text is "Z") return true;
        if (text.Length != 6 || text[0] is not ('+' or '-') || text[3] != ':') return false;
        if (!int.TryParse(text[1..3], NumberStyles.None, null, out int hours) || hours > 24) return false;
        if (!int.TryParse(text[4..], NumberStyles.None, null, out int minutes) || minutes > 60) return false;
        seconds = ((hours * 60) + minutes) * (text[0] == '-' ? -60 : 60);
        return true;
    }
}
