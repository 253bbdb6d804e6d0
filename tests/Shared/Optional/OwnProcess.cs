using System.Diagnostics;
using System.Globalization;
using System.Reflection;
using Xunit.Runner.InProc.SystemConsole;
using Xunit.Sdk;

namespace Consul.Fast.Tests;

/// <summary>
/// Runs a test that measures process-wide memory in a child process. In the shared test process, memory left by earlier tests can be freed
/// at any time, even mid-measurement after a long wait. The test runner also allocates about a kilobyte per second there.
/// </summary>
internal static class OwnProcess
{
    private const string Command = "own-process";

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(3);

    private static bool s_isInside;

    /// <param name="test">A static lambda.</param>
    public static Task RunAsync(Func<Task> test) => StartAsync(test.Method);

    /// <param name="test">A static lambda whose parameter is a primitive, a string or an enum.</param>
    public static Task RunAsync<T>(T value, Func<T, Task> test) => StartAsync(test.Method, value);

    /// <param name="test">A static lambda whose parameters are primitives, strings or enums.</param>
    public static Task RunAsync<T1, T2>(T1 first, T2 second, Func<T1, T2, Task> test) => StartAsync(test.Method, first, second);

    /// <summary>Asserts that a static lambda aborts its process by violating the invariant with this message.</summary>
    public static async Task AssertViolatesAsync(string message, Func<Task> violate)
    {
        TrueException aborted = await Assert.ThrowsAsync<TrueException>(() => RunAsync(violate));
        Assert.Contains($"invariant violated: {message}", aborted.Message, StringComparison.Ordinal);
    }

    private static async Task StartAsync(MethodInfo test, params object?[] values)
    {
        string[] arguments =
        [
            Command, test.MetadataToken.ToString(CultureInfo.InvariantCulture),
            .. values.Select(static value => Convert.ToString(value, CultureInfo.InvariantCulture)!),
        ];
        using Process process = Process.Start(new ProcessStartInfo(Environment.ProcessPath!, arguments) { RedirectStandardError = true })!;
        try
        {
            string error = await process.StandardError.ReadToEndAsync().WaitAsync(Deadline);
            await process.WaitForExitAsync().WaitAsync(Deadline);
            Assert.True(process.ExitCode == 0, $"exit code {process.ExitCode}: {error}");
        }
        finally
        {
            process.Kill();
        }
    }

    /// <summary>Returns the size of the managed heap after a full GC.</summary>
    public static long Held() => s_isInside
        ? GC.GetTotalMemory(forceFullCollection: true)
        : throw new InvalidOperationException($"Memory is measured inside {nameof(OwnProcess)}.{nameof(RunAsync)}.");

    private static Task<int> Main(string[] arguments) =>
        arguments is [Command, .. var test] ? RunInsideAsync(test) : ConsoleRunner.Run(arguments);

    private static async Task<int> RunInsideAsync(string[] arguments)
    {
        s_isInside = true;
        var test = (MethodInfo)typeof(OwnProcess).Module.ResolveMethod(int.Parse(arguments[0], CultureInfo.InvariantCulture))!;
        object[] values = [.. test.GetParameters().Zip(arguments[1..], static (parameter, text) => Parse(parameter.ParameterType, text))];
        var running = (Task)test.Invoke(Activator.CreateInstance(test.DeclaringType!), values)!;
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Console.Error.WriteAsync(running.Exception?.InnerException?.ToString());
        return running.IsCompletedSuccessfully ? 0 : 1;
    }

    private static object Parse(Type type, string text) =>
        type.IsEnum ? Enum.Parse(type, text) : Convert.ChangeType(text, type, CultureInfo.InvariantCulture);
}
