using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Tests.Http;

/// <summary>A logger that captures the first line that reports a request's outcome.</summary>
internal sealed class FirstOutcome : ILogger
{
    private const int Finished = 5200;
    private const int Failed = 5202;
    private const int OutOfMemory = 5208;

    private readonly TaskCompletionSource<string> _outcome = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task<string> Text => _outcome.Task;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (eventId.Id is Finished or Failed or OutOfMemory) _outcome.TrySetResult(formatter(state, exception));
    }
}
