using System.Globalization;

namespace Consul.Fast.Daemon.Telemetry.Load.Core;

/// <summary>Formats the figures of a <see cref="ServerLoad"/> for people.</summary>
internal static class FigureText
{
    public static string FormatTime(double milliseconds) => milliseconds switch
    {
        < 9.95 => milliseconds.ToString("0.0' ms'", CultureInfo.InvariantCulture),
        < 999.5 => milliseconds.ToString("0' ms'", CultureInfo.InvariantCulture),
        _ => (milliseconds / 1000).ToString("0.0' s'", CultureInfo.InvariantCulture),
    };

    public static string FormatShare(double share) => share.ToString("0%", CultureInfo.InvariantCulture);

    public static string FormatCores(double cores) =>
        cores.ToString(cores == 1 ? "0' core'" : "0.##' cores'", CultureInfo.InvariantCulture);

    public static string FormatSize(long bytes) => (bytes >> 20).ToString("0' MiB'", CultureInfo.InvariantCulture);

    /// <summary>Returns the lowest and the highest time, or one of them if they read the same.</summary>
    public static string FormatRange(IReadOnlyCollection<double> milliseconds)
    {
        string lowest = FormatTime(milliseconds.Min()), highest = FormatTime(milliseconds.Max());
        return lowest == highest ? lowest : $"{lowest} to {highest}";
    }
}
