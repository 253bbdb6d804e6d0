using System.Diagnostics;
using System.Globalization;
using System.Reflection;

namespace Consul.Fast.Tests;

/// <summary>
/// Runs a test that measures the memory of the whole process in a process of its own. In the common one, what earlier tests left is
/// let go of at any time: also in the middle of a measurement, however long it has waited before.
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

    /// <summary>Bytes that the process holds.</summary>
    public static long Held() => s_isInside
        ? GC.GetTotalMemory(forceFullCollection: true)
        : throw new InvalidOperationException($"Memory is measured inside {nameof(OwnProcess)}.{nameof(RunAsync)}.");

    /// <summary>Where such a process begins; the test runner does not come here.</summary>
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
