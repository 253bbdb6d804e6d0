using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Net.Tests;

/// <summary>Tests the messages for real file system errors.</summary>
public sealed class FileErrorTests
{
    [Fact]
    public void System_errors_have_the_standard_messages()
    {
        Assert.Equal("no such file or directory", GetText(static () => File.ReadAllBytes("/nowhere/file")));
        Assert.Equal("permission denied", GetText(static () => File.ReadAllBytes("/tmp")));
        Assert.Equal("no space left on device", GetText(WriteToFullDevice));
        Assert.Equal("unexpected EOF", GetText(static () => Stream.Null.ReadExactly(new byte[1])));
        Assert.Equal("file exists", GetText(static () => File.Open("/dev/null", FileMode.CreateNew).Dispose()));
    }

    [Fact]
    public void Application_errors_keep_their_message()
    {
        Assert.Equal("the log is damaged", GoErrors.Reason(new IOException("the log is damaged")));
        Assert.Equal("the log is damaged", GoErrors.Reason(new InvalidDataException("the log is damaged")));
    }

    private static string GetText(Action action) => GoErrors.Reason(Assert.ThrowsAny<Exception>(action));

    private static void WriteToFullDevice()
    {
        using var file = new FileStream("/dev/full", FileMode.Open, FileAccess.Write, FileShare.ReadWrite, bufferSize: 0);
        file.Write([1]);
    }
}
