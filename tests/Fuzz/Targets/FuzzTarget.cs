namespace Consul.Fast.Fuzz.Targets;

/// <summary>Code that takes arbitrary bytes. It may reject them, but any exception from <see cref="Run"/> is a finding.</summary>
/// <param name="turnSeconds">The CPU time of one turn, which sets the target's share of a run.</param>
internal abstract class FuzzTarget(string name, int turnSeconds)
{
    public string Name => name;

    public TimeSpan Turn => TimeSpan.FromSeconds(turnSeconds);

    /// <summary>Whether an input always runs each block equally often.</summary>
    public virtual bool IsDeterministic => true;

    /// <summary>An input that repeats everything since the last reset; null if inputs do not affect later inputs.</summary>
    public virtual byte[]? History => null;

    public abstract IEnumerable<byte[]> ReadSeeds();

    /// <summary>Does the work before an input that counts neither for its coverage nor for its CPU time.</summary>
    public virtual void Prepare()
    {
    }

    public abstract void Run(byte[] input);

    /// <summary>Discards the state that inputs have built, and stops all background work.</summary>
    public virtual void Reset()
    {
    }
}

/// <summary>A target without state.</summary>
internal sealed class ParserTarget(string name, int turnSeconds, Action<byte[]> run, Func<IEnumerable<byte[]>> readSeeds)
    : FuzzTarget(name, turnSeconds)
{
    public override IEnumerable<byte[]> ReadSeeds() => readSeeds();

    public override void Run(byte[] input) => run(input);
}
