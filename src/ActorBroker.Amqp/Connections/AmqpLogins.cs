using ActorBroker.Amqp.Wire;
using ActorBroker.Configuration;
using ActorBroker.Core.Security;
using ActorBroker.Core.Security.Sasl;
using ActorBroker.Modules;
using ActorBroker.Security;
using static ActorBroker.Amqp.Wire.Method;

namespace ActorBroker.Amqp.Connections;

/// <param name="Name">The name that the client has given. A guest's principal is ANONYMOUS.</param>
internal sealed record User(string Name, KafkaPrincipal Principal);

/// <summary>Checks the logins of a listener against the broker's users. Thread-safe.</summary>
internal sealed class AmqpLogins
{
    private const string Guest = "guest";

    private readonly BrokerParts _parts;
    private readonly SaslOptions _options;
    private readonly UserDirectory _users;
    private readonly bool _isMeantOpen, _isGuarded;

    public AmqpLogins(BrokerParts parts, string listener)
    {
        var options = parts.Options;
        _parts = parts;
        _options = SaslOptions.From(options.Settings.OfListener(listener), static (_, _) => { }); // The start has checked the options.
        _users = new(_options.Passwords, () => parts.Metadata.Current);
        _isMeantOpen = OpenPorts.IsMeant(options.Settings, listener);
        _isGuarded = !_options.Passwords.IsEmpty || options.Listeners.Append(options.Http).Any(each => each.NeedsLogin);
    }

    /// <summary>The time after which a client must log in again, or null for never.</summary>
    public TimeSpan? MaxSession => _options.MaxSession;

    private bool AllowsGuests => _isMeantOpen || (!_isGuarded && _parts.Metadata.Current.Credentials.IsEmpty);

    /// <param name="certified">The user of the client's certificate, or null.</param>
    /// <exception cref="LoginException">The login is refused. The reason is only for the log.</exception>
    public async Task<User> CheckAsync(ConnectionStartOk login, KafkaPrincipal? certified)
    {
        if (login.Mechanism == "EXTERNAL" && certified is not null) return new(certified.Name, certified);
        await _parts.Environment.Pool.SwitchTo(); // Checking a password takes milliseconds.
        var isGuest = false;
        var step = new PlainServer((user, password) =>
            (isGuest = user == Guest && password == Guest && AllowsGuests) || _users.Matches(user, password)).Next(PlainTokenOf(login));
        if (step is SaslStep.Accepted { User: var name })
            return new(name, isGuest ? KafkaPrincipal.Anonymous : new(KafkaPrincipal.User, name));
        await Task.Delay(_options.FailureDelay, _parts.Environment.ClientTime).ConfigureAwait(false);
        throw new LoginException(((SaslStep.Refused)step).Why);
    }

    private static byte[] PlainTokenOf(ConnectionStartOk login) => login.Mechanism switch
    {
        "PLAIN" => login.Response,
        "AMQPLAIN" when FieldTable.Read(login.Response) is var table => [0, .. table["LOGIN"].Value, 0, .. table["PASSWORD"].Value],
        _ => throw ReplyCode.CommandInvalid.Because($"unknown authentication mechanism '{login.Mechanism}'"),
    };
}
