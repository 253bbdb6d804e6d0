namespace Consul.Fast.Net;

/// <summary>
/// File system error messages in Go's wording, which Consul users know. Responses contain these messages; the log also has the exception.
/// </summary>
public static class FileErrorText
{
    /// <summary>Returns the reason for a failed file operation, or the exception's message if the error did not come from the OS.</summary>
    public static string Describe(Exception failure)
    {
        ArgumentNullException.ThrowIfNull(failure);
        return failure switch
        {
            FileNotFoundException or DirectoryNotFoundException => "no such file or directory",
            UnauthorizedAccessException => "permission denied",
            PathTooLongException => "file name too long",
            EndOfStreamException => "unexpected EOF",
            // Only exceptions raised by the OS carry an errno in HResult.
            IOException { HResult: > 0 and < 4096 } => FromNumber(failure.HResult) ?? failure.Message,
            _ => failure.Message,
        };
    }

    private static string? FromNumber(int number) => number switch
    {
        1 => "operation not permitted",
        5 => "input/output error",
        11 => "resource temporarily unavailable",
        12 => "cannot allocate memory",
        16 => "device or resource busy",
        17 => "file exists",
        20 => "not a directory",
        21 => "is a directory",
        22 => "invalid argument",
        23 => "too many open files in system",
        24 => "too many open files",
        26 => "text file busy",
        27 => "file too large",
        28 => "no space left on device",
        29 => "illegal seek",
        30 => "read-only file system",
        32 => "broken pipe",
        40 => "too many levels of symbolic links",
        116 => "stale NFS file handle",
        122 => "disk quota exceeded",
        _ => null,
    };
}
