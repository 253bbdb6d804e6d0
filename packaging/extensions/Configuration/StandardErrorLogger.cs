using Microsoft.Extensions.Logging;

namespace Consul.Fast.Extensions;

/// <summary>Prints the warnings of a configuration source, which loads before the host has any logging.</summary>
internal sealed class StandardErrorLogger(string category) : ILogger
{
    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (IsEnabled(logLevel)) Console.Error.WriteLine($"{logLevel}: {category}: {formatter(state, exception)} {exception}".TrimEnd());
    }
}
