namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>Split weights are percentages with a resolution of 0.01.</summary>
internal static class SplitWeight
{
    public const long Whole = 10_000;

    /// <remarks>Saturates at the limits of an <see cref="int"/>, so that a sum of weights cannot overflow.</remarks>
    public static long Hundredths(float weight) => (int)Math.Round((double)(weight * 100f), MidpointRounding.AwayFromZero);

    public static float Round(float weight) => Hundredths(weight) / 100f;
}
