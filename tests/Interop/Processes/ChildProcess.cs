using System.Diagnostics;
using System.Text;
using System.Threading.Channels;

namespace ActorBroker.Tests.Interop.Processes;

/// <summary>A child process. A test can wait for a line of its output.</summary>
internal sealed class ChildProcess : IAsyncDisposable
{
    /// <summary>Time limit of each wait. Much longer than a busy machine needs.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(180);

    private readonly Process _process;
    private readonly Channel<string> _lines = Channel.CreateUnbounded<string>();
    private readonly StringBuilder _errors = new();
    private readonly Task _output;
    private bool _isDisposed;

    private ChildProcess(Process process)
    {
        _process = process;
        Id = process.Id;
        _output = Task.WhenAll(ReadLinesAsync(), ReadErrorsAsync());
    }

    public int Id { get; }

    public bool HasExited => _process.HasExited;

    public StreamWriter Input => _process.StandardInput;

    /// <summary>The text on standard error so far.</summary>
    public string Errors
    {
        get { lock (_errors) return _errors.ToString(); }
    }

    public static ChildProcess Start(
        string program, IEnumerable<string> arguments, IReadOnlyDictionary<string, string>? environment = null)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardInputEncoding = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false),
        };
        foreach (var (name, value) in environment ?? new Dictionary<string, string>()) start.Environment[name] = value;
        return new(Process.Start(start) ?? throw new InvalidOperationException($"{program} did not start"));
    }

    /// <summary>Runs a program until it exits, and returns its lines.</summary>
    /// <exception cref="ProcessFailedException">The exit code is not the expected one, or the program did not exit in time.</exception>
    public static async Task<IReadOnlyList<string>> RunAsync(
        string program, IEnumerable<string> arguments, IEnumerable<string>? input = null,
        IReadOnlyDictionary<string, string>? environment = null, int expectedCode = 0)
    {
        await using var child = Start(program, arguments, environment);
        await child.WriteAsync(input ?? []);
        var code = await child.ExitAsync();
        return code == expectedCode
            ? await child.RestOfLinesAsync().ToListAsync()
            : throw new ProcessFailedException($"{program} ended with {code}: {child.Errors}");
    }

    /// <summary>Writes these lines to standard input and closes it.</summary>
    public async Task WriteAsync(IEnumerable<string> lines)
    {
        try
        {
            foreach (var line in lines) await Input.WriteAsync(line + "\n").WaitAsync(MaxWait);
            Input.Close();
        }
        catch (IOException)
        {
            // The process has exited. Its exit code and its errors say more than this exception.
        }
    }

    /// <summary>The next line of standard output; null at its end.</summary>
    public async Task<string?> NextLineAsync()
    {
        using var timeout = new CancellationTokenSource(MaxWait);
        try
        {
            return await _lines.Reader.WaitToReadAsync(timeout.Token) && _lines.Reader.TryRead(out var line) ? line : null;
        }
        catch (OperationCanceledException)
        {
            throw new ProcessFailedException(
                $"{_process.StartInfo.FileName} printed nothing for {MaxWait.TotalSeconds} s: {Errors}");
        }
    }

    /// <summary>Reads lines until one matches.</summary>
    public async Task<string> LineAsync(Func<string, bool> matches)
    {
        while (await NextLineAsync() is { } line)
            if (matches(line)) return line;
        throw new ProcessFailedException($"{_process.StartInfo.FileName} exited without the expected line: {Errors}");
    }

    /// <summary>Waits until the process exits, and returns its exit code.</summary>
    public Task<int> ExitAsync() => ExitAsync(MaxWait);

    public async Task<int> ExitAsync(TimeSpan atMost)
    {
        using var timeout = new CancellationTokenSource(atMost);
        try
        {
            await _process.WaitForExitAsync(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            _process.Kill(entireProcessTree: true);
            throw new ProcessFailedException(
                $"{_process.StartInfo.FileName} did not exit within {atMost.TotalSeconds} s: {Errors}");
        }

        await OutputAsync();
        return _process.ExitCode;
    }

    public IAsyncEnumerable<string> RestOfLinesAsync() => _lines.Reader.ReadAllAsync();

    /// <summary>Sends a signal, such as <c>TERM</c>, <c>KILL</c>, <c>STOP</c> or <c>CONT</c>.</summary>
    public void Signal(string name)
    {
        using var kill = Process.Start("kill", ["-" + name, _process.Id.ToString()]);
        kill.WaitForExit();
    }

    public async ValueTask DisposeAsync()
    {
        if (_isDisposed) return;
        _isDisposed = true;
        if (!_process.HasExited) _process.Kill(entireProcessTree: true);
        await _process.WaitForExitAsync().WaitAsync(MaxWait);
        await OutputAsync();
        _process.Dispose();
    }

    /// <summary>Waits until all output is read. Fails if a child process keeps the output open.</summary>
    private async Task OutputAsync()
    {
        try
        {
            await _output.WaitAsync(MaxWait);
        }
        catch (TimeoutException)
        {
            throw new ProcessFailedException(
                $"{_process.StartInfo.FileName} has exited, but another process keeps its output open: {Errors}");
        }
    }

    private async Task ReadLinesAsync()
    {
        while (await _process.StandardOutput.ReadLineAsync() is { } line) _lines.Writer.TryWrite(line);
        _lines.Writer.Complete();
    }

    private async Task ReadErrorsAsync()
    {
        while (await _process.StandardError.ReadLineAsync() is { } line)
            lock (_errors) _errors.AppendLine(line);
    }
}

/// <summary>A child process failed or did not answer in time.</summary>
internal sealed class ProcessFailedException(string message) : Exception(message);
