SELECT count(DISTINCT u.email) AS matched, 100.0 * count(DISTINCT u.email) / count(DISTINCT c.email) AS percent
FROM customers c LEFT JOIN users u ON u.email = c.email;
