using System.Globalization;

namespace Consul.Fast.Chaos.Tests;

/// <summary>How long and from which seed random faults run: the same ones every time, others where somebody gives them time.</summary>
internal static class RunSettings
{
    private const string MinutesVariable = "CONSUL_FAST_CHAOS_MINUTES";
    private const string SeedVariable = "CONSUL_FAST_CHAOS_SEED";
    private const int UsualSeed = 1;

    /// <summary>Of one run; the minutes that are asked for are shared by all of them.</summary>
    /// <param name="runs">How many there are.</param>
    public static TimeSpan Duration(int runs, TimeSpan usually) =>
        Environment.GetEnvironmentVariable(MinutesVariable) is { Length: > 0 } minutes
            ? TimeSpan.FromMinutes(double.Parse(minutes, CultureInfo.InvariantCulture)) / runs
            : usually;

    public static int Seed => Environment.GetEnvironmentVariable(SeedVariable) is { Length: > 0 } seed
        ? int.Parse(seed, CultureInfo.InvariantCulture)
        : Environment.GetEnvironmentVariable(MinutesVariable) is { Length: > 0 } ? Environment.TickCount & 0xffffff : UsualSeed;
}
