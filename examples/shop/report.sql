-- Revenue from private customers, by the supplier's country
SELECT s.country, sum(l.quantity * p.price) AS revenue
FROM shop.customer c
JOIN shop.orders o ON o.customer_id = c.customer_id
JOIN shop.line l ON l.order_id = o.order_id
JOIN shop.product p ON p.product_id = l.product_id
JOIN shop.supplier s ON s.supplier_id = p.supplier_id
WHERE c.segment = 'home' AND s.country IS NOT NULL
GROUP BY s.country
ORDER BY s.country;
