using CsCheck;

namespace Consul.Fast.Tests;

/// <summary>
/// Checks a property against many generated inputs. The seed is fixed, so a failure is always caused by a code change. Set
/// <c>CONSUL_FAST_TEST_SEED</c> to use another seed.
/// </summary>
internal static class Samples
{
    private const int Rounds = 100;
    private const uint Stream = 1;
    private const int ShrinkRounds = 100;

    private static readonly ulong s_seed =
        ulong.TryParse(Environment.GetEnvironmentVariable("CONSUL_FAST_TEST_SEED"), out ulong seed) ? seed : 1;

    /// <summary>The seed for tests that draw their own random numbers.</summary>
    public static int Seed => (int)s_seed;

    public static void Holds<T>(this Gen<T> inputs, Func<T, bool> property, int rounds = Rounds) =>
        inputs.Holds(input => Assert.True(property(input)), rounds);

    public static void Holds<T1, T2>(this Gen<(T1, T2)> inputs, Action<T1, T2> property, int rounds = Rounds) =>
        inputs.Holds(input => property(input.Item1, input.Item2), rounds);

    public static void Holds<T1, T2>(this Gen<(T1, T2)> inputs, Func<T1, T2, bool> property, int rounds = Rounds) =>
        inputs.Holds(input => property(input.Item1, input.Item2), rounds);

    public static void Holds<T1, T2, T3>(this Gen<(T1, T2, T3)> inputs, Action<T1, T2, T3> property, int rounds = Rounds) =>
        inputs.Holds(input => property(input.Item1, input.Item2, input.Item3), rounds);

    public static void Holds<T1, T2, T3, T4>(this Gen<(T1, T2, T3, T4)> inputs, Action<T1, T2, T3, T4> property, int rounds = Rounds) =>
        inputs.Holds(input => property(input.Item1, input.Item2, input.Item3, input.Item4), rounds);

    public static void Holds<T>(this Gen<T> inputs, Action<T> property, int rounds = Rounds)
    {
        var random = new PCG(Stream, s_seed);
        for (int round = 0; round < rounds; round++)
        {
            string state = random.ToString();
            T input = inputs.Generate(random, null, out _);
            try
            {
                property(input);
            }
            catch (Exception)
            {
                // Shrinks the failing input and reports it.
                inputs.Sample(property, seed: state, iter: ShrinkRounds, threads: 1);
                throw;
            }
        }
    }
}
