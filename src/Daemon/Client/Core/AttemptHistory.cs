namespace Consul.Fast.Daemon.Client.Core;

/// <summary>Counts the failed attempts of one RPC. The default value is that of a new RPC.</summary>
internal struct AttemptHistory
{
    private int _undelivered;

    /// <summary>What followed the latest attempt; null before the first has failed.</summary>
    public NextStep? LastStep { readonly get; private set; }

    public int Moves { readonly get; private set; }

    public readonly bool IsFirst => LastStep is null;

    /// <summary>Counts an attempt, and returns what follows it.</summary>
    /// <param name="servers">The number of known servers.</param>
    public NextStep Decide(in FailedAttempt attempt, int servers)
    {
        if (attempt.IsUndelivered) _undelivered++;
        NextStep step = (attempt with { IsFirst = IsFirst, HasTriedAllServers = _undelivered >= servers }).Decide();
        if (step == NextStep.Move) Moves++;
        LastStep = step;
        return step;
    }
}
