namespace Consul.Fast.Gossip.Core.Swim;

/// <summary>
/// The Lifeguard health score, where 0 is healthy. A slow node perceives all other nodes as slow, so a higher score makes it wait longer
/// before suspecting them.
/// </summary>
internal struct Awareness(int maximum)
{
    public int Score { get; private set; }

    public void Apply(int delta) => Score = Math.Clamp(Score + delta, 0, maximum - 1);

    public readonly TimeSpan Scale(TimeSpan interval) => interval * (Score + 1);
}
