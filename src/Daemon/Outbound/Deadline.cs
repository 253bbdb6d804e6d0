namespace Consul.Fast.Daemon.Outbound;

/// <summary>
/// The deadline of a check run, or of one of its steps. The token is canceled at the deadline, or earlier if the check is stopped.
/// </summary>
internal sealed class Deadline : IDisposable
{
    private static readonly TimeSpan TimeMax = TimeSpan.FromDays(365);

    private readonly long _end;
    private readonly CancellationTokenSource? _source;

    /// <param name="token">A token that its owner cancels after the given time.</param>
    public Deadline(TimeSpan time, CancellationToken token)
    {
        Token = token;
        _end = Environment.TickCount64 + (long)Math.Min(time.TotalMilliseconds, TimeMax.TotalMilliseconds);
    }

    private Deadline(TimeSpan time, CancellationTokenSource source)
        : this(time, source.Token) => _source = source;

    public CancellationToken Token { get; }

    public TimeSpan Left => TimeSpan.FromMilliseconds(Math.Max(0, _end - Environment.TickCount64));

    public bool IsOver => Token.IsCancellationRequested;

    /// <summary>
    /// Returns a deadline for a step with a shorter timeout, which also expires with this deadline. Dispose it after the step.
    /// </summary>
    public Deadline Within(TimeSpan time)
    {
        if (time >= Left) return new Deadline(Left, Token);
        var source = CancellationTokenSource.CreateLinkedTokenSource(Token);
        source.CancelAfter(time);
        return new Deadline(time, source);
    }

    public void Dispose() => _source?.Dispose();
}
