SELECT segment, tier, count(DISTINCT email) AS people
FROM customers JOIN users USING (email)
GROUP BY 1, 2 ORDER BY 1, 2;
