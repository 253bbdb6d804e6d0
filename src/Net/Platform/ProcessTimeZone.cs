using Consul.Fast.Net.Platform.Linux;

namespace Consul.Fast.Net.Platform;

/// <summary>Makes the validity of certificates independent of the host's time zone, by running the process in UTC.</summary>
/// <remarks>
/// .NET returns a certificate's dates in local time, so their difference is wrong by an hour across a change of daylight saving time.
/// </remarks>
public static class ProcessTimeZone
{
    private const string Variable = "TZ";
    private const string Utc = "UTC0";

    private static TimeZoneInfo? _host;

    /// <summary>The host's zone at startup, for times that people read. Use it instead of <see cref="TimeZoneInfo.Local"/>.</summary>
    public static TimeZoneInfo Host => _host ?? TimeZoneInfo.Local;

    /// <summary>Returns a clock's time in the host's zone. Use it instead of <see cref="TimeProvider.GetLocalNow"/>.</summary>
    public static DateTimeOffset GetHostNow(TimeProvider time) => TimeZoneInfo.ConvertTime(time.GetUtcNow(), _host ?? time.LocalTimeZone);

    /// <summary>Sets the zones of .NET and libc to UTC. Call once, before the process starts a thread or reads a certificate.</summary>
    public static void UseUtc()
    {
        if (!OperatingSystem.IsLinux()) return;
        _host = TimeZoneInfo.Local;
        // .NET changes only its own copy of the environment. Child processes get that copy, so it is restored once the zone is cached.
        string? inherited = Environment.GetEnvironmentVariable(Variable);
        Environment.SetEnvironmentVariable(Variable, Utc);
        TimeZoneInfo.ClearCachedData();
        _ = TimeZoneInfo.Local;
        Environment.SetEnvironmentVariable(Variable, inherited);
        NativeEnvironment.Override(Variable, Utc);
    }
}
