using System.Globalization;

namespace Consul.Fast.Chaos.Tests;

/// <summary>The duration and seed of random fault runs. The seed is fixed by default, and random when a duration is configured.</summary>
internal static class RunSettings
{
    private const string MinutesVariable = "CONSUL_FAST_CHAOS_MINUTES";
    private const string SeedVariable = "CONSUL_FAST_CHAOS_SEED";
    private const int UsualSeed = 1;

    /// <summary>Returns the duration of one run. The configured minutes are split evenly among all runs.</summary>
    /// <param name="runs">The number of runs.</param>
    public static TimeSpan Duration(int runs, TimeSpan usually) =>
        Environment.GetEnvironmentVariable(MinutesVariable) is { Length: > 0 } minutes
            ? TimeSpan.FromMinutes(double.Parse(minutes, CultureInfo.InvariantCulture)) / runs
            : usually;

    public static int Seed => Environment.GetEnvironmentVariable(SeedVariable) is { Length: > 0 } seed
        ? int.Parse(seed, CultureInfo.InvariantCulture)
        : Environment.GetEnvironmentVariable(MinutesVariable) is { Length: > 0 } ? Environment.TickCount & 0xffffff : UsualSeed;
}
