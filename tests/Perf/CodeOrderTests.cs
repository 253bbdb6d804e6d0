using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Consul.Fast.Perf.Tests;

/// <summary>Checks that the SDK still honors <c>IlcOrderFile</c>. The age of the list does not matter.</summary>
[Trait("Suite", "Release")]
public sealed class CodeOrderTests
{
    [CompareFact]
    public async Task Binary_begins_with_the_listed_methods_only_on_x64()
    {
        using Process process = Process.Start(new ProcessStartInfo("python3", ["-B", "perf/order-code", "--check"])
        {
            WorkingDirectory = Checkout.Root(),
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        Task<string> output = process.StandardOutput.ReadToEndAsync(), errors = process.StandardError.ReadToEndAsync();
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        await using (deadline.Token.Register(process.Kill)) await process.WaitForExitAsync();

        Assert.Equal("", await errors);
        Assert.True((process.ExitCode == 0) == (RuntimeInformation.OSArchitecture == Architecture.X64), await output);
    }
}
