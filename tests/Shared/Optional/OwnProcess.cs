using System.Diagnostics;
using System.Globalization;
using System.Reflection;

namespace Consul.Fast.Tests;

/// <summary>
/// Runs a test that measures process-wide memory in a child process. In the shared test process, memory left by earlier tests can be freed
/// at any time, even mid-measurement after a long wait.
/// </summary>
internal static class OwnProcess
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(3);

    private static bool s_isInside;

    /// <param name="test">A static lambda.</param>
    public static async Task RunAsync(Func<Task> test)
    {
        string[] arguments = [typeof(OwnProcess).Assembly.Location, test.Method.MetadataToken.ToString(CultureInfo.InvariantCulture)];
        using Process process = Process.Start(new ProcessStartInfo(Environment.ProcessPath!, arguments) { RedirectStandardError = true })!;
        try
        {
            string fault = await process.StandardError.ReadToEndAsync().WaitAsync(Deadline);
            await process.WaitForExitAsync().WaitAsync(Deadline);
            Assert.True(process.ExitCode == 0, $"exit code {process.ExitCode}: {fault}");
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

    /// <summary>The entry point of the child process. The test runner does not call it.</summary>
    private static async Task<int> Main(string[] arguments)
    {
        s_isInside = true;
        var test = (MethodInfo)typeof(OwnProcess).Module.ResolveMethod(int.Parse(arguments[0], CultureInfo.InvariantCulture))!;
        Task running = test.CreateDelegate<Func<Task>>(Activator.CreateInstance(test.DeclaringType!)).Invoke();
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Console.Error.WriteAsync(running.Exception?.InnerException?.ToString());
        return running.IsCompletedSuccessfully ? 0 : 1;
    }
}
