namespace Consul.Fast.Daemon.Outbound;

/// <summary>The end of a run, or of a part of it: the token is cancelled then, or earlier when the check is stopped.</summary>
internal sealed class Deadline : IDisposable
{
    private static readonly TimeSpan TimeMax = TimeSpan.FromDays(365);

    private readonly long _end;
    private readonly CancellationTokenSource? _source;

    /// <param name="token">Is cancelled by its owner after that time.</param>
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

    /// <summary>For a part that may take less time; it ends with the whole too. To be disposed after that part.</summary>
    public Deadline Within(TimeSpan time)
    {
        if (time >= Left) return new Deadline(Left, Token);
        var source = CancellationTokenSource.CreateLinkedTokenSource(Token);
        source.CancelAfter(time);
        return new Deadline(time, source);
    }

    public void Dispose() => _source?.Dispose();
}
