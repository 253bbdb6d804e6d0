namespace Consul.Fast.Cluster.Tests.Faults;

internal static class RandomExtensions
{
    public static T Pick<T>(this Random random, IReadOnlyList<T> items) => items[random.Next(items.Count)];

    public static double Between(this Random random, double min, double max) => min + (random.NextDouble() * (max - min));
}
